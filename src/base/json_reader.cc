#include "base/json.h"

namespace panal {

std::string JsonLocation::text() const {
  const std::string prefix = parent ? parent->text() : "";
  if (index) return prefix + "[" + std::to_string(*index) + "]";
  return (prefix.empty() ? "" : prefix + ".") + std::string(key);
}

void JsonReader::reject(std::string_view key, std::string_view reason) {
  if (const Json* v = find_field(in_, key); v && (v->is_object() || !is_blank(*v)))
    set_unsupported_error(key, reason);
}

void JsonReader::reject_if_set(std::string_view key) {
  if (const Json* v = find_field(in_, key); v && !v->is_null()) set_unsupported_error(key, {});
}

void JsonReader::reject_if_nonempty(std::string_view key, std::string_view reason) {
  if (const Json* v = find_field(in_, key); v && !is_blank(*v)) set_unsupported_error(key, reason);
}

void JsonReader::set_unsupported_error(std::string_view key, std::string_view reason) {
  if (error_) return;
  error_ = Error{Code::kUnsupported, JsonLocation{.parent = &location_, .key = key}.text() +
                                         " is not supported yet" +
                                         (reason.empty() ? "" : ": " + std::string(reason))};
}

void JsonReader::set_type_error(const JsonLocation& location, std::string_view expected) {
  if (!error_)
    error_ =
        Error{Code::kInvalid, "invalid JSON: field " + location.text() + " must be " + std::string(expected)};
}

}  // namespace panal
