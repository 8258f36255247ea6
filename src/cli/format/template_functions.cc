#include "cli/format/template_functions.h"

#include <algorithm>

#include "base/json_indent.h"
#include "base/template/go_value.h"
#include "base/template/template.h"
#include "client/client.h"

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

namespace {

using Arguments = std::vector<Json>;

// Wraps `transform` with checks that it gets `count` arguments and that the first is a string. Only `join`
// takes a list first.
TemplateFunction make_string_function(const char* name, size_t count,
                                      std::string (*transform)(const Arguments&)) {
  return [=](const Arguments& args) -> Result<Json> {
    if (args.size() != count)
      return fail(Code::kInvalid, "wrong number of args for " + std::string(name) + ": want " +
                                      std::to_string(count) + " got " + std::to_string(args.size()));
    if (count > 0 && std::string_view(name) != "join" && !args[0].is_string())
      return fail(Code::kInvalid,
                  "wrong type for value; expected string; got " + std::string(to_string(args[0].kind())));
    return Json(std::string_view(transform(args)));
  };
}

Result<Json> split_function(const Arguments& args) {
  if (args.size() != 2 || !args[0].is_string() || !args[1].is_string())
    return fail(Code::kInvalid, "error calling split: expected a string and a separator");
  const std::string text = str(args[0]), separator = str(args[1]);
  JsonArray out;
  // As in Go, an empty separator splits the text into UTF-8 characters.
  if (separator.empty()) {
    for (size_t offset = 0; offset < text.size();) {
      const size_t length = std::max<size_t>(1, utf8_length(std::string_view(text).substr(offset)));
      out.push_back(Json(text.substr(offset, length)));
      offset += length;
    }
    return Json(out);
  }
  size_t offset = 0;
  for (size_t end; (end = text.find(separator, offset)) != text.npos; offset = end + separator.size())
    out.push_back(Json(text.substr(offset, end - offset)));
  out.push_back(Json(text.substr(offset)));
  return Json(out);
}

std::string join_function(const Arguments& args) {
  std::vector<std::string> parts;
  if (args[0].is_array())
    for (const auto& part : args[0].get_array()) parts.push_back(str(part));
  return join(parts, str(args[1]));
}

std::string title_function(const Arguments& args) {
  std::string text = str(args[0]);
  for (size_t i = 0; i < text.size(); ++i)
    if (i == 0 || text[i - 1] == ' ')
      text[i] = static_cast<char>(std::toupper(static_cast<uint8_t>(text[i])));
  return text;
}

// Implements `pad TEXT BEFORE AFTER`, which surrounds the text with spaces. An empty text stays empty.
Result<Json> pad_function(const Arguments& args) {
  if (args.size() != 3 || !args[0].is_string() || !args[1].is_int64() || !args[2].is_int64())
    return fail(Code::kInvalid,
                "error calling pad: expected a string and the numbers of spaces before and after it");
  const std::string text = str(args[0]);
  const auto spaces = [](const Json& n) {
    return std::string(static_cast<size_t>(std::clamp<int64_t>(n.get_int64(), 0, 10'000)), ' ');
  };
  return text.empty() ? Json("") : Json(spaces(args[1]) + text + spaces(args[2]));
}

Result<Json> truncate_function(const Arguments& args) {
  if (args.size() != 2 || !args[0].is_string() || !args[1].is_int64() || args[1].get_int64() < 0)
    return fail(Code::kInvalid, "error calling truncate: expected a string and a length in bytes");
  return Json(str(args[0]).substr(0, static_cast<size_t>(args[1].get_int64())));
}

TemplateFunctions make_value_functions(bool escape_html) {
  return {
      {"json",
       [escape_html](const Arguments& args) -> Result<Json> {
         if (args.size() != 1) return fail(Code::kInvalid, "wrong number of args for json: want 1");
         return Json(std::string_view(format_json_compact(args[0], escape_html && args[0].is_object())));
       }},
      {"split", split_function},
      {"join", make_string_function("join", 2, join_function)},
      {"title", make_string_function("title", 1, title_function)},
      {"lower", make_string_function("lower", 1, [](const Arguments& args) { return lower(str(args[0])); })},
      {"upper", make_string_function("upper", 1, [](const Arguments& args) { return upper(str(args[0])); })},
      {"pad", pad_function},
      {"truncate", truncate_function},
      // This is the row's method `.Label KEY`. It receives the row itself as its first argument.
      {".Label",
       [](const Arguments& args) -> Result<Json> {
         if (args.size() != 2) return fail(Code::kInvalid, "wrong number of args for Label: want 1");
         // labels_column() stores the labels under "Map", next to the text that the column prints.
         return Json(string_at(args[0], {"Labels", "Map", str(args[1])}));
       }},
  };
}

Result<Json> identity_function(const Arguments& args) { return args.empty() ? Json("") : args[0]; }

// Returns the heading for `.Label KEY`: the last part of the key, so "com.example.build-id" gives "build id".
Result<Json> label_heading(const Arguments& args) {
  std::string name = args.size() > 1 ? str(args[1]) : "";
  if (const size_t dot = name.rfind('.'); dot != name.npos) name = name.substr(dot + 1);
  std::ranges::replace_if(name, [](char c) { return c == '-' || c == '_'; }, ' ');
  return Json(name);
}

}  // namespace

const TemplateFunctions& value_functions(bool escape_html) {
  static const TemplateFunctions kEscaping = make_value_functions(/*escape_html=*/true),
                                 kPlain = make_value_functions(/*escape_html=*/false);
  return escape_html ? kEscaping : kPlain;
}

const TemplateFunctions& heading_functions() {
  static const TemplateFunctions kFunctions = {
      {"json", identity_function},     {"split", identity_function}, {"join", identity_function},
      {"title", identity_function},    {"lower", identity_function}, {"upper", identity_function},
      {"truncate", identity_function}, {"pad", pad_function},        {".Label", label_heading},
  };
  return kFunctions;
}

}  // namespace panal::cli
