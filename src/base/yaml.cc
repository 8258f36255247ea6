#include "base/yaml.h"

#include <yaml.h>

#include <charconv>

namespace panal {
namespace {

constexpr int kMaxDepth = 64;

struct Event {
  yaml_event_t event{};
  Event() = default;
  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;
  ~Event() { yaml_event_delete(&event); }
};

std::string_view text_of(const yaml_char_t* text, size_t length) {
  return {reinterpret_cast<const char*>(text), length};
}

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

class Reader {
 public:
  explicit Reader(std::string_view text) {
    if (!yaml_parser_initialize(&parser_)) return;
    ready_ = true;
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text.data()), text.size());
  }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  ~Reader() {
    if (ready_) yaml_parser_delete(&parser_);
  }

  Result<Json> read_document() {
    Event e;
    do {
      TRYV(next_event(e));
    } while (e.event.type == YAML_STREAM_START_EVENT || e.event.type == YAML_DOCUMENT_START_EVENT);
    if (e.event.type == YAML_STREAM_END_EVENT) return fail(Code::kInvalid, "yaml: the document is empty");
    TRY(Json out, read_node(e.event, 0));
    do {
      TRYV(next_event(e));
    } while (e.event.type == YAML_DOCUMENT_END_EVENT);
    if (e.event.type != YAML_STREAM_END_EVENT)
      return error_at(e.event, "multiple documents are not supported");
    return out;
  }

 private:
  static std::unexpected<Error> error_at(const yaml_event_t& event, const std::string& reason) {
    return fail(Code::kInvalid, "yaml: line " + std::to_string(event.start_mark.line + 1) + ": " + reason);
  }

  Result<> next_event(Event& e) {
    yaml_event_delete(&e.event);
    if (ready_ && yaml_parser_parse(&parser_, &e.event)) return {};
    return fail(Code::kInvalid, "yaml: line " + std::to_string(parser_.problem_mark.line + 1) + ": " +
                                    (parser_.problem ? parser_.problem : "out of memory"));
  }

  Result<Json> read_node(const yaml_event_t& e, int depth) {
    if (depth > kMaxDepth) return error_at(e, "the document is nested too deeply");
    switch (e.type) {
      case YAML_SCALAR_EVENT: {
        const auto& scalar = e.data.scalar;
        const std::string_view text = text_of(scalar.value, scalar.length);
        if (scalar.tag && std::string_view(reinterpret_cast<const char*>(scalar.tag)) != YAML_STR_TAG)
          return error_at(e, "tags are not supported");
        return scalar.tag || scalar.style != YAML_PLAIN_SCALAR_STYLE ? Json(text)
                                                                     : resolve_plain_scalar(text);
      }
      case YAML_SEQUENCE_START_EVENT:
        if (e.data.sequence_start.tag) return error_at(e, "tags are not supported");
        return read_sequence(depth);
      case YAML_MAPPING_START_EVENT:
        if (e.data.mapping_start.tag) return error_at(e, "tags are not supported");
        return read_mapping(depth);
      case YAML_ALIAS_EVENT:
        return error_at(e, "aliases are not supported");
      default:
        return error_at(e, "a value is missing");
    }
  }

  Result<Json> read_sequence(int depth) {
    JsonArray out;
    for (Event e;;) {
      TRYV(next_event(e));
      if (e.event.type == YAML_SEQUENCE_END_EVENT) return out;
      TRY(Json item, read_node(e.event, depth + 1));
      out.push_back(std::move(item));
    }
  }

  Result<Json> read_mapping(int depth) {
    JsonObject out;
    for (Event e;;) {
      TRYV(next_event(e));
      if (e.event.type == YAML_MAPPING_END_EVENT) return out;
      if (e.event.type != YAML_SCALAR_EVENT) return error_at(e.event, "a key must be a string");
      const std::string key(text_of(e.event.data.scalar.value, e.event.data.scalar.length));
      if (out.contains(key)) return error_at(e.event, "key \"" + key + "\" already set in map");
      TRYV(next_event(e));
      TRY(out[key], read_node(e.event, depth + 1));
    }
  }

  yaml_parser_t parser_{};
  bool ready_ = false;
};

}  // namespace

Result<Json> parse_yaml(std::string_view text) { return Reader(text).read_document(); }

}  // namespace panal
