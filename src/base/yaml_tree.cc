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

constexpr int kMostDepth = 64;
// What aliases may repeat, in values and in bytes: far above what is written by hand, quickly reached by a
// bomb.
constexpr size_t kMostRepeated = 100'000;
constexpr size_t kMostRepeatedBytes = 16 << 20;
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

std::optional<std::string> whole_number(std::string text) {
  std::erase(text, '_');
  std::string_view digits = text;
  const bool negative = digits.starts_with('-');
  if (negative || digits.starts_with('+')) digits.remove_prefix(1);
  int base = 10;
  if (digits.size() > 1 && digits[0] == '0') {
    const char letter = digits[1] | 0x20;
    base = letter == 'x' ? 16 : letter == 'b' ? 2 : 8;
    digits.remove_prefix(letter == 'x' || letter == 'b' || letter == 'o' ? 2 : 1);
  }
  uint64_t number = 0;
  const char* end = digits.data() + digits.size();
  const auto [stop, error] = std::from_chars(digits.data(), end, number, base);
  if (digits.empty() || error != std::errc() || stop != end) return std::nullopt;
  return (negative && number ? "-" : "") + std::to_string(number);
}

std::optional<std::string> broken_number(std::string text) {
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
  const auto [stop, error] = std::from_chars(digits.data(), end, number);
  if (error != std::errc() || stop != end) return std::nullopt;
  return go_number(number);
}

// Underscores separate digits only in text that starts with a digit or a sign: `_1` and `.5_0` are strings.
bool may_be_number(std::string_view text) {
  if (text.starts_with('.')) return !text.contains('_');
  return text.find_first_of("0123456789+-") == 0;
}

void set_plain(YamlNode& node) {
  const std::string& text = node.text;
  const auto is = [&](std::initializer_list<std::string_view> words) {
    return std::ranges::find(words, text) != words.end();
  };
  if (is({"", "~", "null", "Null", "NULL"})) {
    node.kind = Kind::kNull;
    node.text.clear();
  } else if (is({"true", "True", "TRUE", "false", "False", "FALSE"})) {
    node.kind = Kind::kBool;
    node.text = (text[0] | 0x20) == 't' ? "true" : "false";
  } else if (!may_be_number(text)) {
    return;
  } else if (const auto whole = whole_number(text)) {
    node.kind = Kind::kInteger;
    node.text = *whole;
  } else if (const auto broken = broken_number(text)) {
    node.kind = Kind::kFloat;
    node.text = *broken;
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

  Result<std::vector<YamlNode>> documents() {
    std::vector<YamlNode> out;
    for (Event e;;) {
      TRYV(next(e));
      if (e.event.type == YAML_STREAM_END_EVENT) return out;
      if (e.event.type == YAML_DOCUMENT_START_EVENT) {
        anchors_.clear();
        TRYV(next(e));
        TRY(YamlNode root, node(e.event, 0));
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

  YamlMark mark_of(const yaml_mark_t& at) const {
    return {file_, static_cast<int>(at.line) + 1, static_cast<int>(at.column) + 1};
  }
  static std::unexpected<Error> bad(const yaml_mark_t& at, const std::string& why) {
    return fail(Code::kInvalid,
                std::to_string(at.line + 1) + ":" + std::to_string(at.column + 1) + ": " + why);
  }

  Result<> next(Event& e) {
    yaml_event_delete(&e.event);
    if (ready_ && yaml_parser_parse(&parser_, &e.event)) return {};
    std::string why = parser_.problem ? parser_.problem : "out of memory";
    if (why == "found character that cannot start any token")
      why += " (indent with spaces, not tabs, and quote values that begin with @, ` or %)";
    if (const size_t line = hard_space_before(parser_.problem_mark.line))
      why += " (line " + std::to_string(line) +
             " contains a non-breaking space: replace it with a normal space)";
    if (parser_.context) why += std::string(", ") + parser_.context;
    return bad(parser_.problem_mark, why);
  }

  /// The line of the last no-break space up to `line`, from 1; 0: none. Text copied from web pages has them,
  /// and nobody sees the difference.
  size_t hard_space_before(size_t line) const {
    size_t found = 0;
    std::string_view rest = text_;
    for (size_t number = 1; number <= line + 1 && !rest.empty(); ++number) {
      if (rest.substr(0, rest.find('\n')).contains("\u00a0")) found = number;
      rest.remove_prefix(std::min(rest.find('\n'), rest.size() - 1) + 1);
    }
    return found;
  }

  static void measure(const YamlNode& node, Anchor& sum) {
    ++sum.values;
    sum.bytes += node.text.size();
    for (const YamlNode& item : node.items) measure(item, sum);
    for (const YamlEntry& entry : node.entries) {
      sum.bytes += entry.key.size();
      measure(entry.value, sum);
    }
  }

  Result<YamlNode> node(const yaml_event_t& e, int depth) {
    if (depth > kMostDepth) return bad(e.start_mark, "the document is nested too deeply");
    if (++values_ > kMaxValues)
      return bad(e.start_mark, "the file has more than " + std::to_string(kMaxValues) + " values");
    if (e.type == YAML_ALIAS_EVENT) return alias(e);
    YamlNode out;
    out.mark = mark_of(e.start_mark);
    std::string anchor;
    if (e.type == YAML_SCALAR_EVENT) {
      anchor = text_of(e.data.scalar.anchor);
      single(e, out);
    } else if (e.type == YAML_SEQUENCE_START_EVENT) {
      anchor = text_of(e.data.sequence_start.anchor);
      out.tag = own_tag(e.data.sequence_start.tag);
      TRYV(sequence(out, depth));
    } else if (e.type == YAML_MAPPING_START_EVENT) {
      anchor = text_of(e.data.mapping_start.anchor);
      out.tag = own_tag(e.data.mapping_start.tag);
      TRYV(mapping(out, depth));
    } else {
      return bad(e.start_mark, "a value is missing");
    }
    if (!anchor.empty()) {
      Anchor kept{out, 0, 0};
      measure(out, kept);
      TRYV(count(kept, e.start_mark));
      anchors_[anchor] = std::move(kept);
    }
    return out;
  }

  static std::string own_tag(const yaml_char_t* tag) {
    const std::string text = text_of(tag);
    return text.starts_with("tag:yaml.org,2002:") ? "" : text;
  }

  static void single(const yaml_event_t& e, YamlNode& out) {
    const auto& scalar = e.data.scalar;
    out.kind = Kind::kText;
    out.text.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
    out.tag = own_tag(scalar.tag);
    const std::string tag = text_of(scalar.tag);
    const bool is_plain = scalar.style == YAML_PLAIN_SCALAR_STYLE;
    if ((is_plain && (tag.empty() || !out.tag.empty())) ||
        (out.tag.empty() && !tag.empty() && tag != YAML_STR_TAG))
      set_plain(out);
  }

  Result<YamlNode> alias(const yaml_event_t& e) {
    const std::string name = text_of(e.data.alias.anchor);
    const auto there = anchors_.find(name);
    if (there == anchors_.end())
      return bad(e.start_mark,
                 "alias *" + name + " refers to anchor &" + name + ", which is not defined before it");
    TRYV(count(there->second, e.start_mark));
    return there->second.node;
  }

  Result<> count(const Anchor& repeated, const yaml_mark_t& at) {
    repeated_ += repeated.values;
    repeated_bytes_ += repeated.bytes;
    if (repeated_ > kMostRepeated || repeated_bytes_ > kMostRepeatedBytes)
      return bad(at, "aliases expand to more than the limit of 100000 values or 16 MB");
    return {};
  }

  Result<> sequence(YamlNode& out, int depth) {
    out.kind = Kind::kList;
    for (Event e;;) {
      TRYV(next(e));
      if (e.event.type == YAML_SEQUENCE_END_EVENT) return {};
      TRY(YamlNode item, node(e.event, depth + 1));
      out.items.push_back(std::move(item));
    }
  }

  Result<> mapping(YamlNode& out, int depth) {
    out.kind = Kind::kMap;
    std::unordered_map<std::string, int> lines;
    std::vector<YamlNode> merged;
    for (Event e;;) {
      TRYV(next(e));
      if (e.event.type == YAML_MAPPING_END_EVENT) break;
      const yaml_mark_t at = e.event.start_mark;
      if (e.event.type != YAML_SCALAR_EVENT) return bad(at, "a key must be a string");
      const auto& scalar = e.event.data.scalar;
      const std::string key(reinterpret_cast<const char*>(scalar.value), scalar.length);
      const bool merges = key == "<<" && scalar.style == YAML_PLAIN_SCALAR_STYLE;
      TRYV(next(e));
      const yaml_mark_t value_at = e.event.start_mark;
      TRY(YamlNode value, node(e.event, depth + 1));
      if (merges) {
        TRYV(take_merged(std::move(value), merged, value_at));
        continue;
      }
      const auto [line, is_new] = lines.emplace(key, at.line + 1);
      if (!is_new)
        return bad(at, "mapping key \"" + key + "\" already defined at line " + std::to_string(line->second));
      out.entries.push_back({key, mark_of(at), std::move(value)});
    }
    for (YamlNode& map : merged) {
      for (YamlEntry& entry : map.entries) {
        if (lines.emplace(entry.key, 0).second) out.entries.push_back(std::move(entry));
      }
    }
    return {};
  }

  static Result<> take_merged(YamlNode value, std::vector<YamlNode>& merged, const yaml_mark_t& at) {
    if (value.is_map()) {
      merged.push_back(std::move(value));
      return {};
    }
    const bool is_maps = value.is_list() && std::ranges::all_of(value.items, &YamlNode::is_map);
    if (!is_maps) return bad(at, "the value of \"<<\" must be a mapping or a list of mappings");
    for (YamlNode& item : value.items) merged.push_back(std::move(item));
    return {};
  }

  std::string_view text_;
  int file_;
  yaml_parser_t parser_{};
  bool ready_ = false;
  size_t values_ = 0;
  size_t repeated_ = 0;
  size_t repeated_bytes_ = 0;
  std::map<std::string, Anchor> anchors_;
};

}  // namespace

Result<std::vector<YamlNode>> parse_yaml_tree(std::string_view text, int file) {
  return Reader(text, file).documents();
}

}  // namespace panal
