// Decodes a JSON document that has no checksum, and detects damage to the names of its members. That applies
// to the older form of stored objects, and to the file with which an administrator repairs one.
#pragma once
#include <algorithm>

#include "base/json.h"

namespace panal {

// The decoder would give a member whose name is damaged its default. An older release only omits members, and
// a newer one only adds some, so an object that does both is damaged.
inline Result<> check_member_names(const Json& stored, const Json& expected) {
  if (stored.is_array() && expected.is_array())
    for (size_t i = 0; i < std::min(stored.get_array().size(), expected.get_array().size()); ++i)
      TRYV(check_member_names(stored.get_array()[i], expected.get_array()[i]));
  if (!stored.is_object() || !expected.is_object()) return {};
  const bool has_unknown_member = std::ranges::any_of(stored.get_object(), [&expected](const auto& member) {
    return !expected.get_object().contains(member.key());
  });
  for (const auto& member : expected.get_object()) {
    const std::string name(member.key());
    const Json* value = find_field(stored.get_object(), name);
    if (!value && has_unknown_member) return fail(Code::kInvalid, "the member " + name + " is missing");
    if (value) TRYV(check_member_names(*value, member.value()));
  }
  return {};
}

// Finds the damaged name of an optional member, which check_member_names() would take for a newer release's
// addition. The name of a new member must therefore differ from those of its siblings in more than one byte.
class OptionalMemberCheck {
 public:
  static constexpr bool kReading = true;

  template <class T>
  static bool is_damaged(const Json& stored) {
    if constexpr (requires { typename T::mapped_type; }) {
      return stored.is_object() && std::ranges::any_of(stored.get_object(), [](const auto& member) {
               return is_damaged<typename T::mapped_type>(member.value());
             });
    } else if constexpr (requires(T& value) { value.push_back({}); }) {
      return stored.is_array() && std::ranges::any_of(stored.get_array(), is_damaged<typename T::value_type>);
    } else if constexpr (requires(OptionalMemberCheck& check, T& value) { fields(check, value); }) {
      if (!stored.is_object()) return false;
      OptionalMemberCheck check(stored.get_object());
      T value{};
      fields(check, value);
      return check.has_damaged_value_ || check.has_damaged_name();
    } else {
      return false;
    }
  }

  template <class T>
  void operator()(std::string_view name, T&) {
    std::erase(unknown_, name);
    if (const Json* value = find_field(stored_, name))
      has_damaged_value_ |= is_damaged<T>(*value);
    else
      absent_.push_back(name);
  }
  template <class T>
  void opt(std::string_view name, T& value) {
    (*this)(name, value);
  }

 private:
  explicit OptionalMemberCheck(const JsonObject& stored) : stored_(stored) {
    for (const auto& member : stored) unknown_.emplace_back(member.key());
  }

  bool has_damaged_name() const {
    for (const std::string_view name : absent_)
      for (const std::string_view other : unknown_) {
        if (name.size() != other.size()) continue;
        const size_t rest = static_cast<size_t>(std::ranges::mismatch(name, other).in1 - name.begin()) + 1;
        if (name.ends_with(other.substr(rest))) return true;
      }
    return false;
  }

  const JsonObject& stored_;
  std::vector<std::string_view> absent_, unknown_;
  bool has_damaged_value_ = false;
};

template <class T>
Result<T> decode_document(std::string_view text) {
  TRY(const Json json, parse_json(text));
  if (!json.is_object() || json.get_object().empty()) return fail(Code::kInvalid, "it has no members");
  TRY(T document, from_json<T>(json));
  TRYV(check_member_names(json, to_json(document)));
  if (OptionalMemberCheck::is_damaged<T>(json))
    return fail(Code::kInvalid, "the name of a member is damaged");
  return document;
}

}  // namespace panal
