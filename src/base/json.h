// JSON encoding and decoding. A type declares its fields once, and both JsonWriter and JsonReader use that
// declaration:
//
//   template <class A>
//   void fields(A& a, Resources& r) {
//     a("NanoCPUs", r.nano_cpus);  // Always written.
//     a.opt("Pids", r.pids);       // Omitted if blank.
//     a.reject("Swappiness");      // An error if the input sets it.
//   }
//
// The reader reports the first error with the path of its field. Rejecting unsupported fields ensures that no
// option is accepted and then ignored. This header includes Boost.JSON, so avoid it in other headers.
#pragma once
#include <boost/json.hpp>

#include <concepts>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "base/result.h"
#include "base/text.h"

namespace panal {

using Json = boost::json::value;
using JsonObject = boost::json::object;
using JsonArray = boost::json::array;

inline std::string_view sv(const boost::json::string& s) { return {s.data(), s.size()}; }
// Returns the value of a string, or "" for any other type.
inline std::string str(const Json& value) {
  return value.is_string() ? std::string(sv(value.get_string())) : std::string();
}

// Parses a document with at most 64 levels of nesting. Syntax errors have the same text as in Docker.
Result<Json> parse_json(std::string_view text, boost::json::storage_ptr storage = {});
// Parses the output of JsonWriter, which is always valid.
Json parse_written_json(std::string_view text);
// Returns compact JSON text. As in Go, a number of ordinary magnitude is written without an exponent.
std::string dump(const Json& value);
// Returns the named field, or null. Like Go's decoder, it falls back to the last case-insensitive match.
const Json* find_field(const JsonObject& object, std::string_view name);
// Returns true for null, false, 0, "", [], and objects that contain only such values.
bool is_blank(const Json& value);

// An enum that is encoded as a string through name_of() and from_name().
template <class E>
concept NamedEnum = std::is_enum_v<E> && requires(E e, std::string_view s) {
  { name_of(e) } -> std::convertible_to<std::string_view>;
  { from_name(s, e) } -> std::same_as<bool>;
};

}  // namespace panal

#include "base/json_codec.h"

namespace panal {

template <class T>
std::string encode_json(const T& value) {
  JsonWriter writer;
  writer.encode(const_cast<T&>(value));
  return writer.take_text();
}
// Returns a document that the caller can modify or embed. Use encode_json() if you need only the text.
template <class T>
Json to_json(const T& value) {
  return parse_written_json(encode_json(value));
}
template <class T>
Result<T> from_json(const Json& json) {
  T value{};
  std::optional<Error> error;
  static const JsonObject kEmpty;
  JsonReader reader(kEmpty, {}, error);
  reader.decode(json, value, {});
  if (error) return fail(std::move(*error));
  return value;
}
template <class T>
Result<T> decode_json(std::string_view text) {
  boost::json::monotonic_resource arena(2 * text.size());  // Frees the whole document at once.
  TRY(const Json json, parse_json(text, &arena));
  return from_json<T>(json);
}

}  // namespace panal
