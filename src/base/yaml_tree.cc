#include "base/yaml_tree.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <optional>
#include <unordered_map>

#include "base/go_number.h"
#include "base/yaml_reader.h"

namespace panal {
namespace {

using Kind = YamlNode::Kind;

// Limits on alias expansion. They are far above what real files need, and stop a "billion laughs" attack
// early.
constexpr size_t kMaxAliasValues = 100'000;
constexpr size_t kMaxAliasBytes = 16 << 20;
// A value takes about 200 bytes in memory, however short it is in the file.
constexpr size_t kMaxValues = 500'000;

// Converts an integer in any base, such as 0x1F, 0b11, 0o17, 017 or 1_000, to decimal. Returns nullopt for
// other text.
std::optional<std::string> normalize_integer(std::string text) {
  std::erase(text, '_');
  std::string_view digits = text;
  const bool negative = digits.starts_with('-');
  if (negative || digits.starts_with('+')) digits.remove_prefix(1);
  int base = 10;
  if (digits.size() > 1 && digits[0] == '0') {
    // The bit 0x20 converts a letter to lower case. A leading zero without a letter means octal.
    const int prefix = digits[1] | 0x20;
    base = prefix == 'x' ? 16 : prefix == 'b' ? 2 : 8;
    digits.remove_prefix(prefix == 'x' || prefix == 'b' || prefix == 'o' ? 2 : 1);
  }
  uint64_t number = 0;
  const char* begin = digits.data();
  const char* end = begin + digits.size();
  const auto [parsed_end, error] = std::from_chars(begin, end, number, base);
  if (digits.empty() || error != std::errc() || parsed_end != end) return std::nullopt;
  return (negative && number ? "-" : "") + std::to_string(number);
}

// Formats a decimal floating-point number as Go does. Returns nullopt for other text, including "inf" and
// "nan", which from_chars() would accept.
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
  const char* begin = digits.data();
  const char* end = begin + digits.size();
  const auto [parsed_end, error] = std::from_chars(begin, end, number);
  if (error != std::errc() || parsed_end != end) return std::nullopt;
  return format_go_number(number);
}

// Underscores separate digits only in text that starts with a digit or a sign: `_1` and `.5_0` are strings.
bool may_be_number(std::string_view text) {
  if (text.starts_with('.')) return !text.contains('_');
  return text.find_first_of("0123456789+-") == 0;
}

// Converts a string node to the null, boolean or number that its text stands for. Any other text stays a
// string.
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

// Returns the tag unless it is one of YAML's standard tags.
std::string custom_tag(const std::string& tag) { return tag.starts_with("tag:yaml.org,2002:") ? "" : tag; }

// Sets the text and the kind of a scalar node. An unquoted scalar may resolve to a null, a boolean or a
// number. A standard tag other than !!str resolves even a quoted scalar, and !!str never does.
void set_scalar(const YamlEvent& event, YamlNode& node) {
  node.kind = Kind::kString;
  node.text = event.text;
  const bool has_standard_tag = !event.tag.empty() && node.tag.empty();
  if (has_standard_tag ? event.tag != kYamlStringTag : event.is_plain) resolve_plain_scalar(node);
}

// Returns the number of the last line up to `last_line` that has a non-breaking space, or 0. Text copied from
// web pages often contains these invisible characters.
int find_non_breaking_space(std::string_view text, int last_line) {
  int found = 0;
  for (int line = 1; line <= last_line && !text.empty(); ++line) {
    const size_t end = text.find('\n');
    if (text.substr(0, end).contains("\u00a0")) found = line;
    text.remove_prefix(std::min(end, text.size() - 1) + 1);
  }
  return found;
}

// Returns the number of the first line up to `last_line` that is a Markdown code fence, or 0. An indented one
// may be part of a value.
int find_code_fence(std::string_view text, int last_line) {
  for (int line = 1; line <= last_line && !text.empty(); ++line) {
    if (text.starts_with("```") || text.starts_with("~~~")) return line;
    text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  }
  return 0;
}

class YamlTreeBuilder {
 public:
  YamlTreeBuilder(std::string_view text, int file) : text_(text), file_(file), reader_(text) {}

  Result<std::vector<YamlNode>> read_documents() {
    std::vector<YamlNode> out;
    for (;;) {
      TRY(const YamlEvent event, next_event());
      if (event.type == kStreamEnd) return out;
      if (event.type != kDocumentStart) continue;
      anchors_.clear();
      TRY(const YamlEvent first, next_event());
      TRY(YamlNode root, read_node(first, 0));
      out.push_back(std::move(root));
    }
  }

 private:
  using enum YamlEvent::Type;

  // An anchored node and the cost of copying it.
  struct Anchor {
    YamlNode node;
    size_t values = 0;
    size_t bytes = 0;
  };

  YamlMark mark_of(YamlPosition position) const { return {file_, position.line, position.column}; }

  static std::unexpected<Error> error_at(YamlPosition position, const std::string& reason) {
    return fail(Code::kInvalid,
                std::to_string(position.line) + ":" + std::to_string(position.column) + ": " + reason);
  }

  Result<YamlEvent> next_event() {
    if (auto event = reader_.next()) return std::move(*event);
    const YamlSyntaxError error = reader_.error();
    std::string reason = error.problem;
    // libyaml's messages do not name the usual causes.
    if (const int line = find_code_fence(text_, error.position.line))
      reason += " (line " + std::to_string(line) + " is a Markdown code fence: remove it)";
    else if (reason == "found character that cannot start any token")
      reason += " (indent with spaces, not tabs, and quote values that begin with @, ` or %)";
    if (const int line = find_non_breaking_space(text_, error.position.line))
      reason += " (line " + std::to_string(line) +
                " contains a non-breaking space: replace it with a normal space)";
    if (!error.context.empty()) reason += ", " + error.context;
    return error_at(error.position, reason);
  }

  // Adds the number of values and the bytes of text in `node` to `total`.
  static void measure(const YamlNode& node, Anchor& total) {
    ++total.values;
    total.bytes += node.text.size();
    for (const YamlNode& item : node.items) measure(item, total);
    for (const YamlEntry& entry : node.entries) {
      total.bytes += entry.key.size();
      measure(entry.value, total);
    }
  }

  Result<YamlNode> read_node(const YamlEvent& event, int depth) {
    if (depth > kMaxYamlDepth) return error_at(event.position, "the document is nested too deeply");
    if (++values_ > kMaxValues)
      return error_at(event.position, "the file has more than " + std::to_string(kMaxValues) + " values");
    if (event.type == kAlias) return read_alias(event);

    YamlNode out;
    out.mark = mark_of(event.position);
    out.tag = custom_tag(event.tag);
    if (event.type == kScalar) {
      set_scalar(event, out);
    } else if (event.type == kSequenceStart) {
      TRYV(read_sequence(out, depth));
    } else if (event.type == kMappingStart) {
      TRYV(read_mapping(out, depth));
    } else {
      return error_at(event.position, "a value is missing");
    }

    if (!event.anchor.empty()) {
      Anchor anchor{out, 0, 0};
      measure(out, anchor);
      // Storing the anchor copies the node, so it counts against the limits like an alias.
      TRYV(charge_expansion(anchor, event.position));
      anchors_[event.anchor] = std::move(anchor);
    }
    return out;
  }

  Result<YamlNode> read_alias(const YamlEvent& event) {
    const std::string& name = event.anchor;
    const auto found = anchors_.find(name);
    if (found == anchors_.end())
      return error_at(event.position,
                      "alias *" + name + " refers to anchor &" + name + ", which is not defined before it");
    TRYV(charge_expansion(found->second, event.position));
    return found->second.node;
  }

  // Counts one copy of the anchored node against the limits on alias expansion, and fails if it exceeds them.
  Result<> charge_expansion(const Anchor& anchor, YamlPosition position) {
    alias_values_ += anchor.values;
    alias_bytes_ += anchor.bytes;
    if (alias_values_ > kMaxAliasValues || alias_bytes_ > kMaxAliasBytes)
      return error_at(position, "aliases expand to more than the limit of 100000 values or 16 MB");
    return {};
  }

  Result<> read_sequence(YamlNode& out, int depth) {
    out.kind = Kind::kList;
    for (;;) {
      TRY(const YamlEvent event, next_event());
      if (event.type == kSequenceEnd) return {};
      TRY(YamlNode item, read_node(event, depth + 1));
      out.items.push_back(std::move(item));
    }
  }

  // Reads the entries of a mapping, and adds those of its merge keys. Explicit keys override merged ones
  // wherever "<<" appears, and earlier merge sources override later ones.
  Result<> read_mapping(YamlNode& out, int depth) {
    out.kind = Kind::kMap;
    std::unordered_map<std::string, int> key_lines;
    std::vector<YamlNode> merge_sources;
    for (;;) {
      TRY(const YamlEvent key, next_event());
      if (key.type == kMappingEnd) break;
      if (key.type != kScalar) return error_at(key.position, "a key must be a string");
      TRY(const YamlEvent event, next_event());
      TRY(YamlNode value, read_node(event, depth + 1));
      if (key.text == "<<" && key.is_plain) {
        TRYV(collect_merge_sources(std::move(value), merge_sources, event.position));
        continue;
      }
      const auto [previous, is_new] = key_lines.emplace(key.text, key.position.line);
      if (!is_new)
        return error_at(key.position, "mapping key \"" + key.text + "\" already defined at line " +
                                          std::to_string(previous->second));
      out.entries.push_back({key.text, mark_of(key.position), std::move(value)});
    }

    for (YamlNode& source : merge_sources) {
      for (YamlEntry& entry : source.entries) {
        if (key_lines.emplace(entry.key, 0).second) out.entries.push_back(std::move(entry));
      }
    }
    return {};
  }

  static Result<> collect_merge_sources(YamlNode value, std::vector<YamlNode>& sources,
                                        YamlPosition position) {
    if (value.is_map()) {
      sources.push_back(std::move(value));
      return {};
    }
    if (!value.is_list() || !std::ranges::all_of(value.items, &YamlNode::is_map))
      return error_at(position, "the value of \"<<\" must be a mapping or a list of mappings");
    for (YamlNode& item : value.items) sources.push_back(std::move(item));
    return {};
  }

  std::string_view text_;
  int file_;
  YamlReader reader_;
  size_t values_ = 0;
  size_t alias_values_ = 0;
  size_t alias_bytes_ = 0;
  std::map<std::string, Anchor> anchors_;
};

}  // namespace

Result<std::vector<YamlNode>> parse_yaml_tree(std::string_view text, int file) {
  return YamlTreeBuilder(text, file).read_documents();
}

}  // namespace panal
