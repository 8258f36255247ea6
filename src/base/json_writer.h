// JsonWriter encodes a value by visiting its type's fields() declaration. Include base/json.h instead of this
// header.
#pragma once
#include <concepts>
#include <type_traits>

#include "base/json.h"

namespace panal {

// A map, a vector or a string.
template <class T>
concept StandardContainer = requires(T& value) {
  value.empty();
  value.get_allocator();
};

// Writes compact JSON text without building a document. The text is the same as that of dump().
class JsonWriter {
 public:
  static constexpr bool kReading = false;
  JsonWriter();

  template <class T>
  void operator()(std::string_view key, T& value);
  // Like operator(), but omits the member if it is blank: empty, zero, false or unset.
  template <class T>
  void opt(std::string_view key, T& value);
  // These four affect only decoding. They exist so that one fields() serves both directions.
  void reject(std::string_view, std::string_view = {}) {}
  void reject_if_set(std::string_view) {}
  void reject_if_nonempty(std::string_view, std::string_view = {}) {}
  void ignore(std::string_view) {}

  template <class T>
  void encode(T& value);
  std::string take_text();

 private:
  void write_separator();
  void write_key(std::string_view key);
  void write_quoted(std::string_view text);
  void write_string(std::string_view text);
  void write_integer(int64_t number);
  void write_unsigned(uint64_t number);
  void write_bool(bool value);
  void write_null();
  void write_json(const Json& value);

  std::string out_;
  size_t non_blank_values_ = 0;  // Tells opt() whether the value that it has just written is blank.
};

// These members are defined outside their classes so that they are not inline. Otherwise, `extern template`
// could not prevent their instantiation in every file.
template <class T>
void JsonWriter::operator()(std::string_view key, T& value) {
  write_key(key);
  encode(value);
}
template <class T>
void JsonWriter::opt(std::string_view key, T& value) {
  // A map such as {"80/tcp": {}} and an optional that holds zero look blank, but they carry information.
  if constexpr (StandardContainer<T>) {
    if (!value.empty()) (*this)(key, value);
  } else if constexpr (requires { value.has_value(); }) {
    if (value.has_value()) (*this)(key, value);
  } else if constexpr (std::is_arithmetic_v<T>) {
    if (value != T{}) (*this)(key, value);
  } else {
    // Write the member, and remove it again if it contained only blank values.
    const size_t size = out_.size(), non_blank_values = non_blank_values_;
    (*this)(key, value);
    if (non_blank_values_ == non_blank_values) out_.resize(size);
  }
}
// The `requires` branches match a map, an optional or a unique_ptr, and a vector, in that order. Any other
// type is a struct with fields().
template <class T>
void JsonWriter::encode(T& value) {
  using U = std::remove_cv_t<T>;
  if constexpr (std::same_as<U, Json>)
    write_json(value);
  else if constexpr (std::same_as<U, bool>)
    write_bool(value);
  else if constexpr (std::same_as<U, uint64_t>)
    write_unsigned(value);
  else if constexpr (std::integral<U>)
    write_integer(static_cast<int64_t>(value));
  else if constexpr (std::floating_point<U>)
    write_json(Json(static_cast<double>(value)));
  else if constexpr (std::same_as<U, std::string>)
    write_string(value);
  else if constexpr (NamedEnum<U>)
    write_string(name_of(value));
  else if constexpr (requires { typename U::mapped_type; }) {
    out_ += '{';
    for (auto& [key, item] : value) (*this)(key, item);
    non_blank_values_ += value.size();  // A key carries information, even with an empty value.
    out_ += '}';
  } else if constexpr (requires { value.has_value(); } || requires { typename U::element_type; }) {
    if (value)
      encode(*value);
    else
      write_null();
  } else if constexpr (requires { value.push_back({}); }) {
    out_ += '[';
    for (auto&& item : value) {
      write_separator();
      encode(item);
      // An array with any element is not blank.
      ++non_blank_values_;
    }
    out_ += ']';
  } else {
    out_ += '{';
    fields(*this, const_cast<U&>(value));
    out_ += '}';
  }
}

}  // namespace panal
