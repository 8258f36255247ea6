// JsonReader decodes a value by visiting its type's fields() declaration. Include base/json.h instead of this
// header.
#pragma once
#include <cmath>
#include <concepts>

#include "base/json.h"

namespace panal {

// The position of a value in a document. It is formatted only for an error message, as in "Mounts[1].Type".
struct JsonLocation {
  const JsonLocation* parent = nullptr;
  std::string_view key;
  std::optional<size_t> index;  // Set for an element of an array.

  std::string text() const;
};

class JsonReader {
 public:
  static constexpr bool kReading = true;
  JsonReader(const JsonObject& in, const JsonLocation& location, std::optional<Error>& error)
      : in_(in), location_(location), error_(error) {}

  template <class T>
  void operator()(std::string_view key, T& value);
  template <class T>
  void opt(std::string_view key, T& value) {
    (*this)(key, value);
  }
  // Fails if the input sets a Docker field that Panal does not support. A blank value counts as unset, but
  // any object counts as set, as in {"GlobalJob": {}}.
  void reject(std::string_view key, std::string_view reason = {});
  // Like reject(), for a number whose zero value is meaningful. Only null counts as unset.
  void reject_if_set(std::string_view key);
  // Like reject(), for a map. An empty map counts as unset.
  void reject_if_nonempty(std::string_view key, std::string_view reason = {});
  // Declares a field that is accepted and has no effect.
  void ignore(std::string_view) {}

  template <std::integral T>
  void decode_integer(const Json& v, T& value, const JsonLocation& location);
  void set_type_error(const JsonLocation& location, std::string_view expected);
  void set_unsupported_error(std::string_view key, std::string_view reason);

  template <class T>
  void decode(const Json& v, T& value, const JsonLocation& location);

 private:
  const JsonObject& in_;
  JsonLocation location_;
  std::optional<Error>& error_;
};

// These members are defined outside their classes so that they are not inline. Otherwise, `extern template`
// could not prevent their instantiation in every file.
template <class T>
void JsonReader::operator()(std::string_view key, T& value) {
  if (error_) return;
  if (const Json* v = find_field(in_, key); v && !v->is_null())
    decode(*v, value, {.parent = &location_, .key = key});
}
// Also accepts a floating-point number without a fraction, such as 1e3.
template <std::integral T>
void JsonReader::decode_integer(const Json& v, T& value, const JsonLocation& location) {
  // The JSON parser yields a uint64 only above INT64_MAX, and 0x1p63 is the limit of int64_t.
  int64_t n = 0;
  if (v.is_int64())
    n = v.get_int64();
  else if (v.is_uint64() && std::same_as<T, uint64_t>)
    return void(value = static_cast<T>(v.get_uint64()));
  else if (v.is_double() && std::abs(v.get_double()) < 0x1p63 && v.get_double() == std::trunc(v.get_double()))
    n = static_cast<int64_t>(v.get_double());
  else
    return set_type_error(location, "an integer");
  if (!std::in_range<T>(n)) return set_type_error(location, "an integer in range");
  value = static_cast<T>(n);
}
// The `requires` branches match a map, an optional, a vector and a unique_ptr, in that order. Any other type
// is a struct with fields(). A null leaves `value` unchanged.
template <class T>
void JsonReader::decode(const Json& v, T& value, const JsonLocation& location) {
  if (error_ || v.is_null()) return;
  if constexpr (std::same_as<T, Json>)
    value = v;
  else if constexpr (std::same_as<T, bool>) {
    if (v.is_bool())
      value = v.get_bool();
    else
      set_type_error(location, "a boolean");
  } else if constexpr (std::integral<T>) {
    decode_integer(v, value, location);
  } else if constexpr (std::floating_point<T>) {
    if (v.is_double())
      value = v.get_double();
    else if (v.is_int64())
      value = static_cast<T>(v.get_int64());
    else
      set_type_error(location, "a number");
  } else if constexpr (std::same_as<T, std::string>) {
    if (v.is_string())
      value = sv(v.get_string());
    else
      set_type_error(location, "a string");
  } else if constexpr (NamedEnum<T>) {
    if (!v.is_string() || !from_name(sv(v.get_string()), value))
      set_type_error(location, "one of the known values");
  } else if constexpr (requires { typename T::mapped_type; }) {
    if (!v.is_object()) return set_type_error(location, "an object");
    value.clear();
    for (const auto& [k, item] : v.get_object()) {
      typename T::mapped_type element{};
      decode(item, element, {.parent = &location, .key = k});
      value.emplace(std::string(k), std::move(element));
    }
  } else if constexpr (requires {
                         value.has_value();
                         value.emplace();
                       }) {
    value.emplace();
    decode(v, *value, location);
  } else if constexpr (requires { value.push_back({}); }) {
    if (!v.is_array()) return set_type_error(location, "an array");
    value.clear();
    for (const auto& item : v.get_array()) {
      typename T::value_type element{};
      decode(item, element, {.parent = &location, .index = value.size()});
      value.push_back(std::move(element));
    }
  } else if constexpr (requires { typename T::element_type; }) {
    value = std::make_unique<typename T::element_type>();
    decode(v, *value, location);
  } else {
    if (!v.is_object()) return set_type_error(location, "an object");
    JsonReader inner(v.get_object(), location, error_);
    fields(inner, value);
  }
}

}  // namespace panal
