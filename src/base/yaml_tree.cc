#include "base/yaml_tree.h"

#include <yaml.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <unordered_map>

#include "base/go_number.h"

namespace panal {
namespace {

using Kind = YamlNode::Kind;

constexpr int kMaxDepth = 64;
// Limits on alias expansion. They are far above what real files need, and stop a "billion laughs" attack
// early.
constexpr size_t kMaxAliasValues = 100'000;
constexpr size_t kMaxAliasBytes = 16 << 20;
// A value takes about 200 bytes in memory, however short it is in the file.
constexpr size_t kMaxValues = 500'000;

struct Event {
  yaml_event_t event{};
  Event() = default;
  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;
  ~Event() { yaml_event_delete(&event); }
};

std::string text_of(const yaml_char_t* text) {
  return text ? reinterpret_cast<const char*>(text) : std::string();
}

std::optional<std::string> normalize_integer(std::string text) {
  std::erase(text, '_');
  std::string_view digits = text;
  const bool negative = digits.starts_with('-');
  if (negative || digits.starts_with('+')) digits.remove_prefix(1);
  int base = 10;
  if (digits.size() > 1 && digits[0] == '0') {
    const char prefix = digits[1] | 0x20;
    base = prefix == 'x' ? 16 : prefix == 'b' ? 2 : 8;
    digits.remove_prefix(prefix == 'x' || prefix == 'b' || prefix == 'o' ? 2 : 1);
  }
  uint64_t number = 0;
  const char* end = digits.data() + digits.size();
  const auto [parsed_end, error] = std::from_chars(digits.data(), end, number, base);
  if (digits.empty() || error != std::errc() || parsed_end != end) return std::nullopt;
  return (negative && number ? "-" : "") + std::to_string(number);
}

std::optional<std::string> normalize_float(std::string text) {
  std::erase(text, '_');
  std::string_view digits = text;
  if (digits.starts_with('+')) digits.remove_prefix(1);
  const std::string_view unsigned_digits = digits.substr(digits.starts_with('-') ? 1 : 0);
  const bool is_number =
      !unsigned_digits.empty() && (unsigned_digits[0] == '.' || isdigit(unsigned_digits[0]));
  if (!is_number || unsigned_digits.find_first_not_of("0123456789.eE+-") != std::string_view::npos)
    return std::nullopt;
  double number = 0;
  const char* end = digits.data() + digits.size();
  const auto [parsed_end, error] = std::from_chars(digits.data(), end, number);
  if (error != std::errc() || parsed_end != end) return std::nullopt;
  return format_go_number(number);
}

// Underscores separate digits only in text that starts with a digit or a sign: `_1` and `.5_0` are strings.
bool may_be_number(std::string_view text) {
  if (text.starts_with('.')) return !text.contains('_');
  return text.find_first_of("0123456789+-") == 0;
}

void resolve_plain_scalar(YamlNode& node) {
  const std::string& text = node.text;
  const auto is_one_of = [&](std::initializer_list<std::string_view> spellings) {
    return std::ranges::find(spellings, text) != spellings.end();
  };
  if (is_one_of({"", "~", "null", "Null", "NULL"})) {
    node.kind = Kind::kNull;
    node.text.clear();
  } else if (is_one_of({"true", "True", "TRUE", "false", "False", "FALSE"})) {
    node.kind = Kind::kBool;
    node.text = (text[0] | 0x20) == 't' ? "true" : "false";
  } else if (!may_be_number(text)) {
    return;
  } else if (const auto integer = normalize_integer(text)) {
    node.kind = Kind::kInteger;
    node.text = *integer;
  } else if (const auto floating = normalize_float(text)) {
    node.kind = Kind::kFloat;
    node.text = *floating;
  }
}

class Reader {
 public:
  Reader(std::string_view text, int file) : text_(text), file_(file) {
    if (!yaml_parser_initialize(&parser_)) return;
    ready_ = true;
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text.data()), text.size());
  }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  ~Reader() {
    if (ready_) yaml_parser_delete(&parser_);
  }

  Result<std::vector<YamlNode>> read_documents() {
    std::vector<YamlNode> out;
    for (Event e;;) {
      TRYV(next_event(e));
      if (e.event.type == YAML_STREAM_END_EVENT) return out;
      if (e.event.type == YAML_DOCUMENT_START_EVENT) {
        anchors_.clear();
        TRYV(next_event(e));
        TRY(YamlNode root, read_node(e.event, 0));
        out.push_back(std::move(root));
      }
    }
  }

 private:
  struct Anchor {
    YamlNode node;
    size_t values = 0;
    size_t bytes = 0;
  };

  YamlMark mark_of(const yaml_mark_t& position) const {
    return {file_, static_cast<int>(position.line) + 1, static_cast<int>(position.column) + 1};
  }
  static std::unexpected<Error> error_at(const yaml_mark_t& position, const std::string& reason) {
    return fail(Code::kInvalid, std::to_string(position.line + 1) + ":" +
                                    std::to_string(position.column + 1) + ": " + reason);
  }

  Result<> next_event(Event& e) {
    yaml_event_delete(&e.event);
    if (ready_ && yaml_parser_parse(&parser_, &e.event)) return {};
    std::string reason = parser_.problem ? parser_.problem : "out of memory";
    if (reason == "found character that cannot start any token")
      reason += " (indent with spaces, not tabs, and quote values that begin with @, ` or %)";
    if (const size_t line = last_non_breaking_space_line(parser_.problem_mark.line))
      reason += " (line " + std::to_string(line) +
                " contains a non-breaking space: replace it with a normal space)";
    if (parser_.context) reason += std::string(", ") + parser_.context;
    return error_at(parser_.problem_mark, reason);
  }

  // Returns the 1-based line of the last non-breaking space at or before the 0-based `line`, or 0. Text
  // copied from web pages often contains these invisible characters.
  size_t last_non_breaking_space_line(size_t line) const {
    size_t found = 0;
    std::string_view rest = text_;
    for (size_t number = 1; number <= line + 1 && !rest.empty(); ++number) {
      if (rest.substr(0, rest.find('\n')).contains("\u00a0")) found = number;
      rest.remove_prefix(std::min(rest.find('\n'), rest.size() - 1) + 1);
    }
    return found;
  }

  static void measure(const YamlNode& node, Anchor& total) {
    ++total.values;
    total.bytes += node.text.size();
    for (const YamlNode& item : node.items) measure(item, total);
    for (const YamlEntry& entry : node.entries) {
      total.bytes += entry.key.size();
      measure(entry.value, total);
    }
  }

  Result<YamlNode> read_node(const yaml_event_t& e, int depth) {
    if (depth > kMaxDepth) return error_at(e.start_mark, "the document is nested too deeply");
    if (++values_ > kMaxValues)
      return error_at(e.start_mark, "the file has more than " + std::to_string(kMaxValues) + " values");
    if (e.type == YAML_ALIAS_EVENT) return read_alias(e);
    YamlNode out;
    out.mark = mark_of(e.start_mark);
    std::string anchor;
    if (e.type == YAML_SCALAR_EVENT) {
      anchor = text_of(e.data.scalar.anchor);
      read_scalar(e, out);
    } else if (e.type == YAML_SEQUENCE_START_EVENT) {
      anchor = text_of(e.data.sequence_start.anchor);
      out.tag = custom_tag(e.data.sequence_start.tag);
      TRYV(read_sequence(out, depth));
    } else if (e.type == YAML_MAPPING_START_EVENT) {
      anchor = text_of(e.data.mapping_start.anchor);
      out.tag = custom_tag(e.data.mapping_start.tag);
      TRYV(read_mapping(out, depth));
    } else {
      return error_at(e.start_mark, "a value is missing");
    }
    if (!anchor.empty()) {
      Anchor entry{out, 0, 0};
      measure(out, entry);
      TRYV(charge_expansion(entry, e.start_mark));
      anchors_[anchor] = std::move(entry);
    }
    return out;
  }

  static std::string custom_tag(const yaml_char_t* tag) {
    const std::string text = text_of(tag);
    return text.starts_with("tag:yaml.org,2002:") ? "" : text;
  }

  static void read_scalar(const yaml_event_t& e, YamlNode& out) {
    const auto& scalar = e.data.scalar;
    out.kind = Kind::kString;
    out.text.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
    out.tag = custom_tag(scalar.tag);
    const std::string tag = text_of(scalar.tag);
    const bool is_plain = scalar.style == YAML_PLAIN_SCALAR_STYLE;
    if ((is_plain && (tag.empty() || !out.tag.empty())) ||
        (out.tag.empty() && !tag.empty() && tag != YAML_STR_TAG))
      resolve_plain_scalar(out);
  }

  Result<YamlNode> read_alias(const yaml_event_t& e) {
    const std::string name = text_of(e.data.alias.anchor);
    const auto found = anchors_.find(name);
    if (found == anchors_.end())
      return error_at(e.start_mark,
                      "alias *" + name + " refers to anchor &" + name + ", which is not defined before it");
    TRYV(charge_expansion(found->second, e.start_mark));
    return found->second.node;
  }

  Result<> charge_expansion(const Anchor& expansion, const yaml_mark_t& position) {
    alias_values_ += expansion.values;
    alias_bytes_ += expansion.bytes;
    if (alias_values_ > kMaxAliasValues || alias_bytes_ > kMaxAliasBytes)
      return error_at(position, "aliases expand to more than the limit of 100000 values or 16 MB");
    return {};
  }

  Result<> read_sequence(YamlNode& out, int depth) {
    out.kind = Kind::kList;
    for (Event e;;) {
      TRYV(next_event(e));
      if (e.event.type == YAML_SEQUENCE_END_EVENT) return {};
      TRY(YamlNode item, read_node(e.event, depth + 1));
      out.items.push_back(std::move(item));
    }
  }

  Result<> read_mapping(YamlNode& out, int depth) {
    out.kind = Kind::kMap;
    std::unordered_map<std::string, int> key_lines;
    std::vector<YamlNode> merged;
    for (Event e;;) {
      TRYV(next_event(e));
      if (e.event.type == YAML_MAPPING_END_EVENT) break;
      const yaml_mark_t position = e.event.start_mark;
      if (e.event.type != YAML_SCALAR_EVENT) return error_at(position, "a key must be a string");
      const auto& scalar = e.event.data.scalar;
      const std::string key(reinterpret_cast<const char*>(scalar.value), scalar.length);
      const bool is_merge_key = key == "<<" && scalar.style == YAML_PLAIN_SCALAR_STYLE;
      TRYV(next_event(e));
      const yaml_mark_t value_position = e.event.start_mark;
      TRY(YamlNode value, read_node(e.event, depth + 1));
      if (is_merge_key) {
        TRYV(collect_merge_sources(std::move(value), merged, value_position));
        continue;
      }
      const auto [line, is_new] = key_lines.emplace(key, position.line + 1);
      if (!is_new)
        return error_at(
            position, "mapping key \"" + key + "\" already defined at line " + std::to_string(line->second));
      out.entries.push_back({key, mark_of(position), std::move(value)});
    }
    for (YamlNode& map : merged) {
      for (YamlEntry& entry : map.entries) {
        if (key_lines.emplace(entry.key, 0).second) out.entries.push_back(std::move(entry));
      }
    }
    return {};
  }

  static Result<> collect_merge_sources(YamlNode value, std::vector<YamlNode>& merged,
                                        const yaml_mark_t& position) {
    if (value.is_map()) {
      merged.push_back(std::move(value));
      return {};
    }
    const bool is_list_of_maps = value.is_list() && std::ranges::all_of(value.items, &YamlNode::is_map);
    if (!is_list_of_maps)
      return error_at(position, "the value of \"<<\" must be a mapping or a list of mappings");
    for (YamlNode& item : value.items) merged.push_back(std::move(item));
    return {};
  }

  std::string_view text_;
  int file_;
  yaml_parser_t parser_{};
  bool ready_ = false;
  size_t values_ = 0;
  size_t alias_values_ = 0;
  size_t alias_bytes_ = 0;
  std::map<std::string, Anchor> anchors_;
};

}  // namespace

Result<std::vector<YamlNode>> parse_yaml_tree(std::string_view text, int file) {
  return Reader(text, file).read_documents();
}

}  // namespace panal
