#include "base/json.h"

#include <algorithm>
#include <charconv>

namespace panal {

PANAL_JSON_VALUES()

// ---- JsonWriter

static constexpr size_t kInitialTextBytes = 1000;  // Small enough for the fast path of malloc.

JsonWriter::JsonWriter() { out_.reserve(kInitialTextBytes); }

// The result may be kept for long, as a row or a Raft entry, so it has no spare capacity.
std::string JsonWriter::take_text() {
  out_.shrink_to_fit();
  return std::move(out_);
}

void JsonWriter::write_separator() {
  if (out_.back() != '{' && out_.back() != '[') out_ += ',';
}

void JsonWriter::write_key(std::string_view key) {
  write_separator();
  write_quoted(key);
  out_ += ':';
}

// Invalid UTF-8 is replaced, because the parser would reject it.
void JsonWriter::write_quoted(std::string_view text) {
  const auto is_plain_ascii = [](unsigned char c) { return c >= 0x20 && c < 0x80 && c != '"' && c != '\\'; };
  if (!std::ranges::all_of(text, is_plain_ascii)) {
    out_ += boost::json::serialize(boost::json::string_view(to_utf8(text)));
    return;
  }
  out_ += '"';
  out_ += text;
  out_ += '"';
}

void JsonWriter::write_string(std::string_view text) {
  non_blank_values_ += !text.empty();
  write_quoted(text);
}

template <class T>
static void append_number(std::string& out, T number) {
  char digits[20];
  out += std::string_view(digits, std::to_chars(digits, digits + sizeof digits, number).ptr);
}

void JsonWriter::write_integer(int64_t number) {
  non_blank_values_ += number != 0;
  append_number(out_, number);
}

void JsonWriter::write_unsigned(uint64_t number) {
  non_blank_values_ += number != 0;
  append_number(out_, number);
}

void JsonWriter::write_bool(bool value) {
  non_blank_values_ += value;
  out_ += value ? "true" : "false";
}

void JsonWriter::write_null() { out_ += "null"; }

void JsonWriter::write_json(const Json& value) {
  non_blank_values_ += !is_blank(value);
  out_ += dump(value);
}

// ---- JsonReader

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
