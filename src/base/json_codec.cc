#include "base/json.h"

namespace panal {

PANAL_JSON_VALUES()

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
  error_ = Error{Code::kUnsupported, (path_.empty() ? "" : path_ + ".") + std::string(key) +
                                         " is not supported yet" +
                                         (reason.empty() ? "" : ": " + std::string(reason))};
}

void JsonReader::set_type_error(const std::string& path, std::string_view expected) {
  if (!error_)
    error_ = Error{Code::kInvalid, "invalid JSON: field " + path + " must be " + std::string(expected)};
}

}  // namespace panal
