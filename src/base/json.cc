#include "base/json.h"

#include <strings.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/json_syntax_error.h"

#include <boost/json/src.hpp>

namespace panal {

Result<Json> parse_json(std::string_view text, boost::json::storage_ptr storage) {
  boost::json::parse_options options;
  options.max_depth = 64;
  boost::system::error_code error;
  Json value = boost::json::parse(boost::json::string_view(text.data(), text.size()), error,
                                  std::move(storage), options);
  // json_syntax_error() examines only the first value, so it cannot describe content that follows it.
  if (error == boost::json::error::extra_data)
    return fail(Code::kInvalid, "invalid JSON: unexpected content after JSON");
  if (error) {
    const std::string syntax_error = json_syntax_error(text);
    return fail(Code::kInvalid, "invalid JSON: " + (syntax_error.empty() ? error.message() : syntax_error));
  }
  return value;
}

Json parse_written_json(std::string_view text) {
  boost::json::parse_options options;
  options.max_depth = SIZE_MAX;
  options.numbers = boost::json::number_precision::precise;
  options.allow_invalid_utf8 = true;  // A member of the type Json is written as it is.
  return boost::json::parse(boost::json::string_view(text.data(), text.size()), {}, options);
}

// Rewrites a number without its exponent. Boost.JSON writes 0.5 as 5E-1. Clients that print a response
// verbatim expect Go's plain decimal form.
static std::string decimal_form(std::string_view number) {
  double value = 0;
  std::from_chars(number.data(), number.data() + number.size(), value);
  // Go also uses an exponent outside this range.
  if (value != 0 && (std::abs(value) < 1e-6 || std::abs(value) >= 1e21)) return std::string(number);
  char text[64];
  return std::string(text, std::to_chars(text, text + sizeof text, value, std::chars_format::fixed).ptr);
}

static bool has_double(const Json& value) {
  if (value.is_array()) return std::ranges::any_of(value.get_array(), has_double);
  if (!value.is_object()) return value.is_double();
  return std::ranges::any_of(value.get_object(),
                             [](const auto& member) { return has_double(member.value()); });
}

std::string dump(const Json& value) {
  std::string text = boost::json::serialize(value);
  if (!has_double(value)) return text;
  // Copy the text token by token, and rewrite each number that has an exponent. Strings are skipped whole.
  std::string out;
  for (size_t at = 0, end = 0; at < text.size(); at = end) {
    end = at + 1;
    if (text[at] == '"') {
      while (text[end] != '"') end += text[end] == '\\' ? 2 : 1;
      ++end;
    } else if (text[at] == '-' || (text[at] >= '0' && text[at] <= '9')) {
      end = std::min(text.find_first_of(",]}", at), text.size());
    }
    const std::string_view token = std::string_view(text).substr(at, end - at);
    if (token[0] != '"' && token.contains('E'))
      out += decimal_form(token);
    else
      out += token;
  }
  return out;
}

const Json* find_field(const JsonObject& object, std::string_view name) {
  if (const Json* exact = object.if_contains(name)) return exact;
  const Json* found = nullptr;
  for (const auto& [key, value] : object)
    if (key.size() == name.size() && ::strncasecmp(key.data(), name.data(), name.size()) == 0) found = &value;
  return found;
}

bool is_blank(const Json& value) {
  switch (value.kind()) {
    case boost::json::kind::null:
      return true;
    case boost::json::kind::bool_:
      return !value.get_bool();
    case boost::json::kind::int64:
      return value.get_int64() == 0;
    case boost::json::kind::uint64:
      return value.get_uint64() == 0;
    case boost::json::kind::double_:
      return value.get_double() == 0;
    case boost::json::kind::string:
      return value.get_string().empty();
    case boost::json::kind::array:
      return value.get_array().empty();
    case boost::json::kind::object:
      for (const auto& [key, item] : value.get_object())
        if (!is_blank(item)) return false;
      return true;
  }
  return true;
}

}  // namespace panal
