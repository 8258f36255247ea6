#include "base/yaml.h"

#include <algorithm>
#include <charconv>

#include "base/yaml_reader.h"

namespace panal {
namespace {

// Accepts decimal, hexadecimal (0x1f) and octal (0o17, or 017 as in YAML 1.1) numbers.
std::optional<int64_t> parse_integer(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  int base = 10;
  if (text.starts_with("0x") || text.starts_with("0o")) {
    base = text[1] == 'x' ? 16 : 8;
    text.remove_prefix(2);
  } else if (text.size() > 1 && text[0] == '0') {
    base = 8;
  }
  int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  if (text.empty() || text[0] == '-' || error != std::errc() || end != text.data() + text.size())
    return std::nullopt;
  return negative ? -number : number;
}

// Returns the null, boolean or integer that an unquoted scalar stands for. Any other text, including a
// floating-point number, stays a string.
Json resolve_plain_scalar(std::string_view text) {
  const auto is_one_of = [&](std::initializer_list<std::string_view> spellings) {
    return std::ranges::find(spellings, text) != spellings.end();
  };
  if (is_one_of({"", "~", "null", "Null", "NULL"})) return nullptr;
  if (is_one_of({"true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON"})) return true;
  if (is_one_of({"false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF"})) return false;
  if (const auto number = parse_integer(text)) return *number;
  return Json(text);
}

class YamlToJson {
 public:
  explicit YamlToJson(std::string_view text) : reader_(text) {}

  Result<Json> read_document() {
    YamlEvent event;
    do {
      TRY(event, next_event());
    } while (event.type == kStreamStart || event.type == kDocumentStart);
    if (event.type == kStreamEnd) return fail(Code::kInvalid, "yaml: the document is empty");

    TRY(Json out, read_node(event, 0));
    do {
      TRY(event, next_event());
    } while (event.type == kDocumentEnd);
    if (event.type != kStreamEnd) return error_at(event.position, "multiple documents are not supported");
    return out;
  }

 private:
  using enum YamlEvent::Type;

  static std::unexpected<Error> error_at(YamlPosition position, const std::string& reason) {
    return fail(Code::kInvalid, "yaml: line " + std::to_string(position.line) + ": " + reason);
  }

  Result<YamlEvent> next_event() {
    if (auto event = reader_.next()) return std::move(*event);
    const YamlSyntaxError error = reader_.error();
    return error_at(error.position, error.problem);
  }

  Result<Json> read_node(const YamlEvent& event, int depth) {
    if (depth > kMaxYamlDepth) return error_at(event.position, "the document is nested too deeply");
    const bool has_string_tag = event.type == kScalar && event.tag == kYamlStringTag;
    if (!event.tag.empty() && !has_string_tag) return error_at(event.position, "tags are not supported");
    switch (event.type) {
      case kScalar:
        return event.is_plain && !has_string_tag ? resolve_plain_scalar(event.text) : Json(event.text);
      case kSequenceStart:
        return read_sequence(depth);
      case kMappingStart:
        return read_mapping(depth);
      case kAlias:
        return error_at(event.position, "aliases are not supported");
      default:
        return error_at(event.position, "a value is missing");
    }
  }

  Result<Json> read_sequence(int depth) {
    JsonArray out;
    for (;;) {
      TRY(const YamlEvent event, next_event());
      if (event.type == kSequenceEnd) return out;
      TRY(Json item, read_node(event, depth + 1));
      out.push_back(std::move(item));
    }
  }

  Result<Json> read_mapping(int depth) {
    JsonObject out;
    for (;;) {
      TRY(const YamlEvent key, next_event());
      if (key.type == kMappingEnd) return out;
      if (key.type != kScalar) return error_at(key.position, "a key must be a string");
      if (out.contains(key.text))
        return error_at(key.position, "key \"" + key.text + "\" already set in map");
      TRY(const YamlEvent value, next_event());
      TRY(out[key.text], read_node(value, depth + 1));
    }
  }

  YamlReader reader_;
};

}  // namespace

Result<Json> parse_yaml(std::string_view text) { return YamlToJson(text).read_document(); }

}  // namespace panal
