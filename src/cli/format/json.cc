#include "cli/format/json.h"

#include <algorithm>

#include "base/go_number.h"
#include "base/template/go_value.h"
#include "base/template/template.h"

namespace panal::cli {

static std::string plain(const Json& value) {
  return value.is_double() ? go_number(value.get_double()) : dump(value);
}

static void add_pretty(std::string& out, const Json& value, std::string_view indent,
                       const std::string& line) {
  const std::string inner = line + std::string(indent);
  if (value.is_object() && !value.get_object().empty()) {
    std::string_view before = "{";
    for (const auto& [key, item] : value.get_object()) {
      out += before;
      out += inner + dump(Json(key)) + ": ";
      add_pretty(out, item, indent, inner);
      before = ",";
    }
    out += line + "}";
  } else if (value.is_array() && !value.get_array().empty()) {
    std::string_view before = "[";
    for (const auto& item : value.get_array()) {
      out += before;
      out += inner;
      add_pretty(out, item, indent, inner);
      before = ",";
    }
    out += line + "]";
  } else {
    out += plain(value);
  }
}

std::string pretty(const Json& value, std::string_view indent) {
  std::string out;
  add_pretty(out, value, indent, "\n");
  return out;
}

static std::string escaped(std::string text) {
  std::string out;
  for (const char c : text) {
    if (c == '<' || c == '>' || c == '&')
      out += c == '<' ? "\\u003c" : c == '>' ? "\\u003e" : "\\u0026";
    else
      out += c;
  }
  return out;
}

// A record keeps the order of its members, a map is sorted by its keys, as in Go.
static void add_line(std::string& out, const Json& value) {
  if (value.is_array()) {
    out += '[';
    for (const auto& item : value.get_array()) {
      if (&item != value.get_array().data()) out += ',';
      add_line(out, item);
    }
    out += ']';
    return;
  }
  if (!value.is_object()) {
    out += plain(value);
    return;
  }
  if (const Json* inner = value.get_object().if_contains(kTemplateValue)) return add_line(out, *inner);
  const Json* mark = value.get_object().if_contains(kTemplateRecord);
  const bool is_record = mark != nullptr;
  std::vector<std::pair<std::string_view, const Json*>> members;
  for (const auto& [key, item] : value.get_object())
    if (std::string_view(key) != kTemplateRecord) members.emplace_back(key, &item);
  if (mark && mark->is_object()) {  // fields whose names in JSON are others, or that JSON leaves out
    const auto name_of = [mark](std::string_view key) { return mark->get_object().if_contains(key); };
    std::erase_if(members, [&](const auto& member) {
      const Json* name = name_of(member.first);
      return name && name->is_null();
    });
    for (auto& [key, item] : members)
      if (const Json* name = name_of(key)) key = sv(name->get_string());
  }
  if (!is_record) std::ranges::sort(members, {}, [](const auto& member) { return member.first; });
  out += '{';
  bool is_first = true;
  for (const auto& [key, item] : members) {
    if (!is_first) out += ',';
    is_first = false;
    out += dump(Json(key)) + ":";
    add_line(out, *item);
  }
  out += '}';
}

std::string one_line(const Json& value, bool for_html) {
  std::string out;
  add_line(out, value);
  return for_html ? escaped(std::move(out)) : out;
}

}  // namespace panal::cli
