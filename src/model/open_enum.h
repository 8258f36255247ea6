// An OpenEnum holds an enumerator, or a name that this release does not know. Specs come from clients and
// from managers of other releases, so decoding must not fail on an unknown name. The name is kept instead:
// validation can quote it, and a stored object is written back unchanged.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace panal {

// `E` must have the functions name_of() and from_name().
template <class E>
class OpenEnum {
 public:
  // An unset value, whose name is empty.
  OpenEnum() = default;
  // NOLINTNEXTLINE(google-explicit-constructor): every enumerator is a valid OpenEnum
  OpenEnum(E value) : value_(value) {}

  static OpenEnum parse(std::string_view name) {
    if (E value{}; from_name(name, value)) return value;
    OpenEnum unknown;
    unknown.unknown_name_ = name;
    return unknown;
  }

  std::string name() const { return value_ ? std::string(name_of(*value_)) : unknown_name_; }
  bool is_set() const { return value_ || !unknown_name_.empty(); }
  // Whether the value is set, but is none of the enumerators.
  bool is_unknown() const { return !unknown_name_.empty(); }

  bool operator==(E value) const { return value_ == value; }
  bool operator==(const OpenEnum&) const = default;

 private:
  std::optional<E> value_;
  std::string unknown_name_;
};

}  // namespace panal
