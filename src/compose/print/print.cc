#include "compose/print/print.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "compose/print/config_hash.h"
#include "compose/spec/fields.h"

namespace panal::compose {

namespace {

using Kind = YamlNode::Kind;

bool is_printable(std::string_view text) {
  return std::ranges::none_of(text, [](unsigned char c) { return (c < 0x20 && c != '\n') || c == 0x7f; });
}

// Whether YAML 1.1 or 1.2 reads the unquoted text as a null, a boolean or a special number.
bool is_keyword(std::string_view lower_case) {
  static constexpr std::string_view kKeywords[] = {"",    "~",  "null", "true", "false", "y",   "n",
                                                   "yes", "no", "on",   "off",  ".nan",  ".inf"};
  return lower_case.size() <= 5 && std::ranges::find(kKeywords, lower_case) != std::end(kKeywords);
}

// Whether a parser for YAML 1.1 or 1.2 would read the unquoted text as something other than a string.
bool is_ambiguous_scalar(const std::string& text) {
  if (is_keyword(lower(text))) return true;
  const auto parsed = parse_yaml_tree(text);
  if (parsed && parsed->size() == 1 && (*parsed)[0].is_scalar() && !(*parsed)[0].is_string() &&
      !(*parsed)[0].is_null())
    return true;
  // YAML 1.1 also has base-60 numbers and dates.
  const std::vector<std::string> base60_parts = split(text, ':');
  const auto is_number = [](std::string_view part) {
    return !part.empty() && part.find_first_not_of("0123456789") == std::string_view::npos;
  };
  if (base60_parts.size() > 1 && std::ranges::all_of(base60_parts, is_number)) return true;
  const std::vector<std::string> date = split(text.substr(0, 10), '-');
  return date.size() == 3 && date[0].size() == 4 && std::ranges::all_of(date, is_number);
}

std::string in_double_quotes(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    // Each character of kEscapedChars is escaped with the character at the same position in kEscapeLetters.
    static constexpr std::string_view kEscapedChars = "\n\t\r\"\\\a\b\v\f\x1b";
    static constexpr std::string_view kEscapeLetters = "ntr\"\\abvfe";
    const size_t letter = kEscapedChars.find(c);
    if (letter != std::string_view::npos)
      out += std::string("\\") + kEscapeLetters[letter];
    else if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f)
      out += fmt::format("\\x{:02X}", static_cast<unsigned char>(c));
    else
      out += c;
  }
  return out + "\"";
}

std::string in_single_quotes(std::string_view text) {
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("''") : std::string(1, c);
  return out + "'";
}

// Uses double quotes for text that would parse as another type, and single quotes for text that is not a
// valid plain scalar.
std::string format_scalar(const std::string& text) {
  // Most keys and values are decided without the parser.
  if (text.find_first_not_of("0123456789") == std::string::npos) return '"' + text + '"';
  if (text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == std::string::npos)
    return is_keyword(text) ? '"' + text + '"' : text;
  if (!is_printable(text) || text.find('\n') != std::string::npos) return in_double_quotes(text);
  if (is_ambiguous_scalar(text)) return in_double_quotes(text);
  const auto parsed = parse_yaml_tree(text);
  const bool round_trips =
      parsed && parsed->size() == 1 && (*parsed)[0].is_string() && (*parsed)[0].text == text;
  return round_trips ? text : in_single_quotes(text);
}

// Formats multi-line text as a literal block scalar, or in double quotes if a block cannot represent it.
std::string format_block_scalar(const std::string& text, const std::string& indent) {
  const bool is_plain = is_printable(text) && text.find_first_not_of('\n') != std::string::npos &&
                        text.find(" \n") == std::string::npos && !text.ends_with(' ');
  if (!is_plain) return " " + in_double_quotes(text);
  std::string out = " |";
  // The header needs an explicit indentation if the text starts with whitespace. "-" strips the final
  // newline, and "+" keeps several.
  if (text[0] == ' ' || text[0] == '\n') out += "2";
  if (!text.ends_with('\n'))
    out += "-";
  else if (text.ends_with("\n\n") || text == "\n")
    out += "+";
  std::vector<std::string> lines = split(text, '\n');
  if (text.ends_with('\n')) lines.pop_back();
  for (const std::string& line : lines) out += "\n" + (line.empty() ? "" : indent + line);
  return out;
}

class YamlWriter {
 public:
  std::string out;

  // Writes the value that follows a key or a dash. Scalars and empty collections stay on the same line.
  void write_value(const YamlNode& node, const std::string& indent, bool in_list) {
    if (node.is_map() && !node.entries.empty()) {
      write_map(node, indent, in_list);
    } else if (node.is_list() && !node.items.empty()) {
      write_list(node, indent, in_list);
    } else if (node.is_map() || node.is_list()) {
      out += node.is_map() ? " {}\n" : " []\n";
    } else if (node.is_string() && node.text.find('\n') != std::string::npos) {
      out += format_block_scalar(node.text, indent) + "\n";
    } else {
      out += " " + (node.is_null() ? "null" : node.is_string() ? format_scalar(node.text) : node.text) + "\n";
    }
  }

  // Writes a non-empty map. If it is a list item (`in_list`), its first key stays on the line of the dash.
  // The same holds for the first item in write_list().
  void write_map(const YamlNode& node, const std::string& indent, bool in_list) {
    bool follows_dash = in_list;
    if (!in_list && !out.empty()) out += "\n";
    for (const YamlEntry& entry : node.entries) {
      out += (follows_dash ? " " : indent) + format_scalar(entry.key) + ":";
      follows_dash = false;
      write_value(entry.value, indent + "  ", false);
    }
  }

  void write_list(const YamlNode& node, const std::string& indent, bool in_list) {
    bool follows_dash = in_list;
    if (!in_list) out += "\n";
    for (const YamlNode& item : node.items) {
      out += (follows_dash ? " " : indent) + "-";
      follows_dash = false;
      write_value(item, indent + "  ", true);
    }
  }
};

void write_json(const YamlNode& node, const std::string& indent, std::string& out) {
  const std::string inner_indent = indent + "  ";
  const bool is_map = node.is_map();
  if (node.is_scalar()) {
    out += node.is_null() ? "null" : node.is_string() ? go_json_string(node.text) : node.text;
    return;
  }
  const size_t count = is_map ? node.entries.size() : node.items.size();
  out += is_map ? "{" : "[";
  for (size_t i = 0; i < count; ++i) {
    out += (i ? ",\n" : "\n") + inner_indent;
    if (is_map) out += go_json_string(node.entries[i].key) + ": ";
    write_json(is_map ? node.entries[i].value : node.items[i], inner_indent, out);
  }
  if (count) out += "\n" + indent;
  out += is_map ? "}" : "]";
}

}  // namespace

std::string to_yaml(const YamlNode& node) {
  YamlWriter writer;
  if (node.is_map() && !node.entries.empty())
    writer.write_map(node, /*indent=*/"", /*in_list=*/false);
  else
    writer.write_value(node, /*indent=*/"", /*in_list=*/false);
  return writer.out;
}

std::string to_indented_json(const YamlNode& node) {
  std::string out;
  write_json(node, "", out);
  return out + "\n";
}

namespace {

// Writes each "$" as "$$", so that loading the printed file does not interpolate the values again.
void escape_dollars(YamlNode& node) {
  for (YamlNode& item : node.items) escape_dollars(item);
  for (YamlEntry& entry : node.entries) escape_dollars(entry.value);
  if (!node.is_string() || !node.text.contains('$')) return;
  std::string escaped;
  for (const char c : node.text) escaped.append(c == '$' ? 2 : 1, c);
  node.text = std::move(escaped);
}

// Removes `create_host_path: false` from the mounts. The model keeps it only for the hash of Compose 5.
void drop_default_bind_options(YamlNode& service) {
  YamlNode* mounts = service.find("volumes");
  if (!mounts) return;
  for (YamlNode& mount : mounts->items) {
    YamlNode* bind = mount.find("bind");
    if (bind && bind->text_of("create_host_path") == "false") bind->erase("create_host_path");
  }
}

void sort_keys(YamlNode& node) {
  std::ranges::sort(node.entries, {}, &YamlEntry::key);
  for (YamlNode& item : node.items) sort_keys(item);
  for (YamlEntry& entry : node.entries) sort_keys(entry.value);
}

// Adds the zero value of each absent Emit::kAlways field, and sorts the keys into the order of `fields`. This
// matches Compose's JSON output: Go's encoder writes the fields without `omitempty` even if they are absent
// from the file, and writes all keys in the order of the struct.
void add_always_emitted_fields(YamlNode& node, Fields fields) {
  for (const Field& field : fields) {
    YamlNode* member = node.find(field.name);
    if (!member && field.emit == Emit::kAlways && field.is_hashed) {
      member = &node.at(field.name);
      if (field.type == FieldType::kObject) *member = YamlNode::map();
      if (field.type == FieldType::kString) *member = YamlNode::string("");
      if (field.type == FieldType::kInteger || field.type == FieldType::kSize)
        *member = YamlNode::number("0");
    }
    if (!member) continue;
    if (field.type == FieldType::kObject) add_always_emitted_fields(*member, field.fields);
    for (YamlNode& item : member->items) {
      if (field.type == FieldType::kObjectList) add_always_emitted_fields(item, field.fields);
    }
    for (YamlEntry& entry : member->entries) {
      if (field.type == FieldType::kObjectMap && entry.value.is_map())
        add_always_emitted_fields(entry.value, field.fields);
    }
  }
  std::ranges::stable_sort(node.entries, {}, [&](const YamlEntry& entry) {
    const Field* field = find_field(fields, entry.key);
    return field ? field - fields.data() : std::ssize(fields);
  });
}

}  // namespace

YamlNode printable_model(const YamlNode& model, OutputFormat format, Interpolation interpolation) {
  YamlNode out = model;
  for (YamlEntry& section : out.entries) {
    // The contents of the label files have already been merged into `labels`.
    for (YamlEntry& entry : section.value.entries)
      if (interpolation == Interpolation::kApplied) entry.value.erase("label_file");
    if (section.key == "services") {
      for (YamlEntry& entry : section.value.entries) drop_default_bind_options(entry.value);
    }
    if (section.key.starts_with("x-")) sort_keys(section.value);
  }
  if (interpolation == Interpolation::kApplied) escape_dollars(out);
  // Only the JSON output has Go's zero values and sorted top-level keys.
  if (format == OutputFormat::kYaml) return out;
  add_always_emitted_fields(out, kFileSchema);
  std::ranges::sort(out.entries, {}, &YamlEntry::key);
  return out;
}

}  // namespace panal::compose
