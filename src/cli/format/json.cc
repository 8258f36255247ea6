#include "cli/format/json.h"

#include <algorithm>

#include "base/json_indent.h"
#include "base/template/go_value.h"
#include "base/template/template.h"

namespace panal::cli {

// Go's JSON encoder escapes these characters by default, so the Docker CLI's output has the escapes.
static std::string escape_html_characters(std::string text) {
  std::string out;
  for (const char c : text) {
    if (c == '<' || c == '>' || c == '&')
      out += c == '<' ? "\\u003c" : c == '>' ? "\\u003e" : "\\u0026";
    else
      out += c;
  }
  return out;
}

// Appends the value as JSON on one line. As in Go, a struct keeps the order of its fields, and a map is
// sorted by its keys.
static void append_compact(std::string& out, const Json& value) {
  if (value.is_array()) {
    out += '[';
    for (const auto& item : value.get_array()) {
      if (&item != value.get_array().data()) out += ',';
      append_compact(out, item);
    }
    out += ']';
    return;
  }
  if (!value.is_object()) {
    out += format_json_indented(value, "");
    return;
  }
  // Marker keys describe Go types. kTemplateValue wraps a value that prints differently from its JSON, such
  // as a duration. kTemplateRecord marks a struct, and maps field names to JSON keys, or to null if omitted.
  if (const Json* inner = value.get_object().if_contains(kTemplateValue)) return append_compact(out, *inner);
  const Json* key_overrides = value.get_object().if_contains(kTemplateRecord);
  const bool is_record = key_overrides != nullptr;
  std::vector<std::pair<std::string_view, const Json*>> members;
  for (const auto& [key, item] : value.get_object())
    if (std::string_view(key) != kTemplateRecord) members.emplace_back(key, &item);
  if (key_overrides && key_overrides->is_object()) {  // Some fields are renamed or omitted in JSON.
    const auto find_override = [key_overrides](std::string_view key) {
      return key_overrides->get_object().if_contains(key);
    };
    std::erase_if(members, [&](const auto& member) {
      const Json* name = find_override(member.first);
      return name && name->is_null();
    });
    for (auto& [key, item] : members)
      if (const Json* name = find_override(key)) key = sv(name->get_string());
  }
  if (!is_record) std::ranges::sort(members, {}, [](const auto& member) { return member.first; });
  out += '{';
  bool is_first = true;
  for (const auto& [key, item] : members) {
    if (!is_first) out += ',';
    is_first = false;
    out += dump(Json(key)) + ":";
    append_compact(out, *item);
  }
  out += '}';
}

std::string format_json_compact(const Json& value, bool escape_html) {
  std::string out;
  append_compact(out, value);
  return escape_html ? escape_html_characters(std::move(out)) : out;
}

}  // namespace panal::cli
