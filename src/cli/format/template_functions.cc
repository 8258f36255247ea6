#include "cli/format/template_functions.h"

#include <algorithm>

#include "cli/format/json.h"
#include "client/client.h"

namespace panal::cli {

namespace {

using Arguments = std::vector<Json>;

TemplateFunction of_text(const char* name, size_t count, std::string (*change)(const Arguments&)) {
  return [=](const Arguments& a) -> Result<Json> {
    if (a.size() != count)
      return fail(Code::kInvalid, "wrong number of args for " + std::string(name) + ": want " +
                                      std::to_string(count) + " got " + std::to_string(a.size()));
    if (count > 0 && std::string_view(name) != "join" && !a[0].is_string())
      return fail(Code::kInvalid,
                  "wrong type for value; expected string; got " + std::string(to_string(a[0].kind())));
    return Json(std::string_view(change(a)));
  };
}

Result<Json> split_text(const Arguments& a) {
  if (a.size() != 2 || !a[0].is_string() || !a[1].is_string())
    return fail(Code::kInvalid, "error calling split: expected a string and a separator");
  const std::string text = str(a[0]), separator = str(a[1]);
  JsonArray out;
  if (separator.empty()) {
    for (size_t at = 0; at < text.size();) {
      const size_t length = std::max<size_t>(1, utf8_length(std::string_view(text).substr(at)));
      out.push_back(Json(text.substr(at, length)));
      at += length;
    }
    return Json(out);
  }
  size_t at = 0;
  for (size_t end; (end = text.find(separator, at)) != text.npos; at = end + separator.size())
    out.push_back(Json(text.substr(at, end - at)));
  out.push_back(Json(text.substr(at)));
  return Json(out);
}

std::string join_texts(const Arguments& a) {
  std::vector<std::string> parts;
  if (a[0].is_array())
    for (const auto& part : a[0].get_array()) parts.push_back(str(part));
  return join(parts, str(a[1]));
}

std::string title(const Arguments& a) {
  std::string text = str(a[0]);
  for (size_t i = 0; i < text.size(); ++i)
    if (i == 0 || text[i - 1] == ' ')
      text[i] = static_cast<char>(std::toupper(static_cast<uint8_t>(text[i])));
  return text;
}

Result<Json> pad(const Arguments& a) {
  if (a.size() != 3 || !a[0].is_string() || !a[1].is_int64() || !a[2].is_int64())
    return fail(Code::kInvalid,
                "error calling pad: expected a string and the numbers of spaces before and after it");
  const std::string text = str(a[0]);
  const auto blanks = [](const Json& n) {
    return std::string(static_cast<size_t>(std::clamp<int64_t>(n.get_int64(), 0, 10'000)), ' ');
  };
  return text.empty() ? Json("") : Json(blanks(a[1]) + text + blanks(a[2]));
}

Result<Json> truncate(const Arguments& a) {
  if (a.size() != 2 || !a[0].is_string() || !a[1].is_int64() || a[1].get_int64() < 0)
    return fail(Code::kInvalid, "error calling truncate: expected a string and a length in bytes");
  return Json(str(a[0]).substr(0, static_cast<size_t>(a[1].get_int64())));
}

TemplateFunctions make_values(bool for_html) {
  return {
      {"json",
       [for_html](const Arguments& a) -> Result<Json> {
         if (a.size() != 1) return fail(Code::kInvalid, "wrong number of args for json: want 1");
         return Json(std::string_view(one_line(a[0], for_html && a[0].is_object())));
       }},
      {"split", split_text},
      {"join", of_text("join", 2, join_texts)},
      {"title", of_text("title", 1, title)},
      {"lower", of_text("lower", 1, [](const Arguments& a) { return lower(str(a[0])); })},
      {"upper", of_text("upper", 1, [](const Arguments& a) { return upper(str(a[0])); })},
      {"pad", pad},
      {"truncate", truncate},
      {".Label",
       [](const Arguments& a) -> Result<Json> {
         if (a.size() != 2) return fail(Code::kInvalid, "wrong number of args for Label: want 1");
         return Json(text_at(a[0], {"Labels", "Map", str(a[1])}));
       }},
  };
}

Result<Json> unchanged(const Arguments& a) { return a.empty() ? Json("") : a[0]; }

Result<Json> label_heading(const Arguments& a) {
  std::string name = a.size() > 1 ? str(a[1]) : "";
  if (const size_t dot = name.rfind('.'); dot != name.npos) name = name.substr(dot + 1);
  std::ranges::replace_if(name, [](char c) { return c == '-' || c == '_'; }, ' ');
  return Json(name);
}

}  // namespace

const TemplateFunctions& value_functions(bool for_html) {
  static const TemplateFunctions kRows = make_values(true), kObjects = make_values(false);
  return for_html ? kRows : kObjects;
}

const TemplateFunctions& heading_functions() {
  static const TemplateFunctions kAll = {
      {"json", unchanged},     {"split", unchanged}, {"join", unchanged},
      {"title", unchanged},    {"lower", unchanged}, {"upper", unchanged},
      {"truncate", unchanged}, {"pad", pad},         {".Label", label_heading},
  };
  return kAll;
}

}  // namespace panal::cli
