#include "base/template/functions.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/template/go_value.h"

namespace panal {

namespace {

using Arguments = std::vector<Json>;

constexpr size_t kWidest = 10'000;  // of what printf pads
constexpr size_t kLongest = 4 << 20;

std::unexpected<Error> bad(const std::string& why) { return fail(Code::kInvalid, why); }

Result<int64_t> whole(const Json& v) {
  if (v.is_int64()) return v.get_int64();
  if (v.is_uint64() && v.get_uint64() <= INT64_MAX) return static_cast<int64_t>(v.get_uint64());
  return bad("cannot index slice/array with type " + std::string(to_string(v.kind())));
}

bool is_number(const Json& v) { return v.is_int64() || v.is_uint64() || v.is_double(); }
double number(const Json& v) { return v.to_number<double>(); }

Result<> check_length(const std::string& text) {
  if (text.size() > kLongest) return bad("the template output exceeds the limit of 4 MiB");
  return {};
}

// ---- what values hold

Result<Json> length(const Arguments& a) {
  if (a.size() != 1) return bad("wrong number of args for len: want 1 got " + std::to_string(a.size()));
  if (a[0].is_null()) return Json(0);
  if (a[0].is_string()) return Json(a[0].get_string().size());
  if (a[0].is_array()) return Json(a[0].get_array().size());
  if (a[0].is_object()) return Json(a[0].get_object().size());
  return bad("error calling len: len of type " + std::string(to_string(a[0].kind())));
}

// What a map does not have is worth nothing: an empty text, as in Docker's maps of texts.
Result<Json> index(const Arguments& a) {
  if (a.empty()) return bad("wrong number of args for index: want at least 1 got 0");
  const Json* at = &a[0];
  for (size_t i = 1; i < a.size(); ++i) {
    if (at->is_null() && a[i].is_string()) return Json("");
    if (at->is_object() && a[i].is_string()) {
      at = at->get_object().if_contains(a[i].get_string());
      if (!at) return Json("");
    } else if (at->is_array()) {
      TRY(const int64_t n, whole(a[i]));
      if (n < 0 || static_cast<size_t>(n) >= at->get_array().size())
        return bad("error calling index: index out of range: " + std::to_string(n));
      at = &at->get_array()[static_cast<size_t>(n)];
    } else {
      return bad("error calling index: can't index item of type " + std::string(to_string(at->kind())));
    }
  }
  return *at;
}

Result<Json> slice(const Arguments& a) {
  if (a.empty() || a.size() > 3 || !(a[0].is_string() || a[0].is_array()))
    return bad("error calling slice: expected a string or a list, and at most two indexes");
  const size_t size = a[0].is_string() ? a[0].get_string().size() : a[0].get_array().size();
  size_t bounds[2] = {0, size};
  for (size_t i = 1; i < a.size(); ++i) {
    TRY(const int64_t n, whole(a[i]));
    if (n < 0 || static_cast<size_t>(n) > size)
      return bad("error calling slice: index out of range: " + std::to_string(n));
    bounds[i - 1] = static_cast<size_t>(n);
  }
  if (bounds[0] > bounds[1]) return bad("error calling slice: invalid slice index");
  if (a[0].is_string()) return Json(sv(a[0].get_string()).substr(bounds[0], bounds[1] - bounds[0]));
  const auto& all = a[0].get_array();
  return Json(JsonArray(all.begin() + bounds[0], all.begin() + bounds[1]));
}

// ---- comparisons

Result<int> compare(const Json& a, const Json& b) {
  if (is_number(a) && is_number(b)) return number(a) < number(b) ? -1 : number(a) > number(b) ? 1 : 0;
  if (a.is_string() && b.is_string()) return a.get_string().compare(b.get_string());
  if (a.is_bool() && b.is_bool()) return static_cast<int>(a.get_bool()) - static_cast<int>(b.get_bool());
  if (a.is_null() || b.is_null()) return a.is_null() && b.is_null() ? 0 : 1;
  return bad("error calling comparison: incompatible types for comparison");
}

/// eq takes several others and is true when one is the same.
Result<Json> equal(const Arguments& a) {
  if (a.size() < 2) return bad("error calling eq: missing argument for comparison");
  for (size_t i = 1; i < a.size(); ++i) {
    TRY(const int order, compare(a[0], a[i]));
    if (order == 0) return Json(true);
  }
  return Json(false);
}

TemplateFunction ordered(bool (*holds)(int)) {
  return [holds](const Arguments& a) -> Result<Json> {
    if (a.size() != 2)
      return bad("wrong number of args for a comparison: want 2 got " + std::to_string(a.size()));
    TRY(const int order, compare(a[0], a[1]));
    return Json(holds(order));
  };
}

// ---- text

std::string quoted(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\')
      out += {'\\', c};
    else if (c == '\n')
      out += "\\n";
    else if (c == '\t')
      out += "\\t";
    else if (static_cast<uint8_t>(c) < 0x20 || c == 0x7f)
      out += fmt::format("\\x{:02x}", static_cast<uint8_t>(c));
    else
      out += c;
  }
  return out + "\"";
}

struct Verb {
  bool left = false, zeros = false, plus = false;
  size_t width = 0;
  std::optional<size_t> precision;
  char letter = 0;
};

Result<Verb> read_verb(std::string_view format, size_t& at) {
  Verb out;
  const auto digits = [&]() -> Result<size_t> {
    size_t n = 0;
    for (; at < format.size() && format[at] >= '0' && format[at] <= '9'; ++at) {
      n = n * 10 + static_cast<size_t>(format[at] - '0');
      if (n > kWidest)
        return bad("error calling printf: width or precision exceeds " + std::to_string(kWidest));
    }
    return n;
  };
  for (; at < format.size() && std::string_view("-+0# ").contains(format[at]); ++at) {
    out.left |= format[at] == '-';
    out.plus |= format[at] == '+';
    out.zeros |= format[at] == '0';
  }
  TRY(out.width, digits());
  if (at < format.size() && format[at] == '.') {
    ++at;
    TRY(out.precision, digits());
  }
  if (at < format.size()) out.letter = format[at++];
  return out;
}

std::string hexadecimal(const Json& v, bool upper_case) {
  std::string out;
  if (v.is_string()) out = hex(sv(v.get_string()));
  if (v.is_int64())
    out = (v.get_int64() < 0 ? "-" : "") + fmt::format("{:x}", v.get_int64() < 0
                                                                   ? 0 - static_cast<uint64_t>(v.get_int64())
                                                                   : static_cast<uint64_t>(v.get_int64()));
  if (v.is_uint64()) out = fmt::format("{:x}", v.get_uint64());
  return upper_case ? upper(out) : out;
}

/// One argument as its verb has it; empty: the verb is not for such a value.
std::optional<std::string> formatted(const Verb& verb, const Json& v) {
  const bool counts = v.is_int64() || v.is_uint64();
  switch (verb.letter) {
    case 'v':
      return v.is_null() ? "<nil>" : template_print(v);
    case 's':
      if (counts || v.is_bool() || v.is_null()) return std::nullopt;
      return template_print(v).substr(0, verb.precision.value_or(std::string::npos));
    case 'q':
      return v.is_string() ? std::optional(quoted(sv(v.get_string()))) : std::nullopt;
    case 'd':
      if (!counts) return std::nullopt;
      return (verb.plus && number(v) >= 0 ? "+" : "") + template_print(v);
    case 't':
      return v.is_bool() ? std::optional(template_print(v)) : std::nullopt;
    case 'x':
    case 'X':
      if (!counts && !v.is_string()) return std::nullopt;
      return hexadecimal(v, verb.letter == 'X');
    case 'f':
      if (!v.is_double()) return std::nullopt;
      return fmt::format("{:.{}f}", v.get_double(), verb.precision.value_or(6));
    default:
      return std::nullopt;
  }
}

/// "int=1", as printf says what does not fit.
std::string typed(const Json& v) {
  const std::string type = v.is_string()   ? "string="
                           : v.is_double() ? "float64="
                           : v.is_bool()   ? "bool="
                           : is_number(v)  ? "int="
                                           : "";
  return type + (v.is_null() ? "<nil>" : template_print(v));
}

std::string padded(const Verb& verb, std::string text) {
  const auto begins = [](char c) { return (c & 0xc0) != 0x80; };
  const size_t length = static_cast<size_t>(std::ranges::count_if(text, begins));
  if (length >= verb.width) return text;
  const std::string room(verb.width - length, verb.zeros && !verb.left ? '0' : ' ');
  if (verb.left) return text + room;
  const bool signed_number = room[0] == '0' && (text.starts_with('-') || text.starts_with('+'));
  return signed_number ? text.substr(0, 1) + room + text.substr(1) : room + text;
}

Result<Json> print_formatted(const Arguments& a) {
  if (a.empty() || !a[0].is_string())
    return bad("error calling printf: the first argument must be a format string");
  const std::string_view format = sv(a[0].get_string());
  std::string out;
  size_t next = 1;
  for (size_t at = 0; at < format.size();) {
    const size_t percent = format.find('%', at);
    out += format.substr(at, percent - at);
    if (percent == std::string_view::npos) break;
    at = percent + 1;
    TRY(const Verb verb, read_verb(format, at));
    const std::string letter = verb.letter ? std::string(1, verb.letter) : "";
    if (verb.letter == '%') {
      out += '%';
    } else if (letter.empty()) {
      out += "%!(NOVERB)";
    } else if (next >= a.size()) {
      out += "%!" + letter + "(MISSING)";
    } else {
      const Json& value = a[next++];
      const auto text = formatted(verb, value);
      out += text ? padded(verb, *text) : "%!" + letter + "(" + typed(value) + ")";
      TRYV(check_length(out));
    }
  }
  for (; next < a.size(); ++next) {
    out += "%!(EXTRA " + typed(a[next]) + ")";
    TRYV(check_length(out));
  }
  return Json(std::string_view(out));
}

// print puts blanks between two values when neither is text, println between all.
TemplateFunction printer(bool line) {
  return [line](const Arguments& a) -> Result<Json> {
    std::string out;
    for (size_t i = 0; i < a.size(); ++i) {
      if (i > 0 && (line || (!a[i].is_string() && !a[i - 1].is_string()))) out += ' ';
      out += a[i].is_null() ? "<nil>" : template_print(a[i]);
      TRYV(check_length(out));
    }
    return Json(std::string_view(line ? out += '\n' : out));
  };
}

std::string for_html(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const std::string_view word = c == '"'    ? "&#34;"
                                  : c == '\'' ? "&#39;"
                                  : c == '&'  ? "&amp;"
                                  : c == '<'  ? "&lt;"
                                  : c == '>'  ? "&gt;"
                                              : "";
    out += word.empty() ? std::string_view(&c, 1) : word;
  }
  return out;
}

std::string for_query(std::string_view text) {
  std::string out;
  for (const auto& word : split(text, ' ')) out += url_encode(word) + "+";
  return out.substr(0, out.size() - 1);
}

TemplateFunction escaper(std::string (*escape)(std::string_view)) {
  return [escape](const Arguments& a) -> Result<Json> {
    TRY(const Json text, printer(false)(a));
    return Json(std::string_view(escape(sv(text.get_string()))));
  };
}

Result<Json> negate(const Arguments& a) {
  if (a.size() != 1) return bad("wrong number of args for not: want 1 got " + std::to_string(a.size()));
  return Json(!template_truth(a[0]));
}

}  // namespace

const TemplateFunctions& template_builtins() {
  static const TemplateFunctions kAll = {
      {"len", length},
      {"index", index},
      {"slice", slice},
      {"not", negate},
      {"eq", equal},
      {"ne", ordered([](int order) { return order != 0; })},
      {"lt", ordered([](int order) { return order < 0; })},
      {"le", ordered([](int order) { return order <= 0; })},
      {"gt", ordered([](int order) { return order > 0; })},
      {"ge", ordered([](int order) { return order >= 0; })},
      {"print", printer(false)},
      {"println", printer(true)},
      {"printf", print_formatted},
      {"html", escaper(for_html)},
      {"urlquery", escaper(for_query)},
  };
  return kAll;
}

bool template_truth(const Json& v) {
  if (v.is_string()) return !v.get_string().empty();
  if (v.is_array()) return !v.get_array().empty();
  if (v.is_object()) return !v.get_object().empty();
  return !is_blank(v);
}

std::string template_print(const Json& v) {
  if (v.is_null()) return "<no value>";
  if (v.is_string()) return str(v);
  if (v.is_double()) {
    const double d = v.get_double();
    return d == std::trunc(d) && std::abs(d) < 1e21 ? fmt::format("{:.0f}", d) : fmt::format("{}", d);
  }
  std::string out;
  if (v.is_array()) {
    for (const auto& item : v.get_array()) out += (out.empty() ? "" : " ") + template_print(item);
    return "[" + out + "]";
  }
  if (!v.is_object()) return dump(v);
  if (const Json* text = v.get_object().if_contains(kTemplateText)) return str(*text);
  if (v.get_object().contains(kTemplateRecord)) {  // its first member is the mark
    for (const auto& [key, value] : v.get_object()) {
      if (key == kTemplateRecord) continue;
      out += " " + (value.is_null() ? "<nil>" : template_print(value));
    }
    return "{" + out.substr(out.empty() ? 0 : 1) + "}";
  }
  std::map<std::string_view, const Json*> sorted;
  for (const auto& item : v.get_object()) sorted.emplace(item.key(), &item.value());
  for (const auto& [key, value] : sorted)
    out += (out.empty() ? "" : " ") + std::string(key) + ":" + template_print(*value);
  return "map[" + out + "]";
}

}  // namespace panal
