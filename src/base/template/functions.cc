#include "base/template/functions.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "base/template/go_value.h"

namespace panal {

namespace {

using Arguments = std::vector<Json>;

constexpr size_t kMaxFormatWidth = 10'000;  // limit on printf's width and precision
constexpr size_t kMaxOutputBytes = 4 << 20;

std::unexpected<Error> invalid(const std::string& reason) { return fail(Code::kInvalid, reason); }

Result<int64_t> to_index(const Json& value) {
  if (value.is_int64()) return value.get_int64();
  if (value.is_uint64() && value.get_uint64() <= INT64_MAX) return static_cast<int64_t>(value.get_uint64());
  return invalid("cannot index slice/array with type " + std::string(to_string(value.kind())));
}

bool is_number(const Json& value) { return value.is_int64() || value.is_uint64() || value.is_double(); }
double to_double(const Json& value) { return value.to_number<double>(); }

Result<> check_length(const std::string& text) {
  if (text.size() > kMaxOutputBytes) return invalid("the template output exceeds the limit of 4 MiB");
  return {};
}

// Collections

Result<Json> length(const Arguments& args) {
  if (args.size() != 1)
    return invalid("wrong number of args for len: want 1 got " + std::to_string(args.size()));
  if (args[0].is_null()) return Json(0);
  if (args[0].is_string()) return Json(args[0].get_string().size());
  if (args[0].is_array()) return Json(args[0].get_array().size());
  if (args[0].is_object()) return Json(args[0].get_object().size());
  return invalid("error calling len: len of type " + std::string(to_string(args[0].kind())));
}

// Implements index. A missing key yields an empty string, as in Docker's map[string]string values.
Result<Json> index(const Arguments& args) {
  if (args.empty()) return invalid("wrong number of args for index: want at least 1 got 0");
  const Json* current = &args[0];
  for (size_t i = 1; i < args.size(); ++i) {
    // Null stands for a nil map, in which every key is missing.
    if (current->is_null() && args[i].is_string()) return Json("");
    if (current->is_object() && args[i].is_string()) {
      current = current->get_object().if_contains(args[i].get_string());
      if (!current) return Json("");
    } else if (current->is_array()) {
      TRY(const int64_t n, to_index(args[i]));
      if (n < 0 || static_cast<size_t>(n) >= current->get_array().size())
        return invalid("error calling index: index out of range: " + std::to_string(n));
      current = &current->get_array()[static_cast<size_t>(n)];
    } else {
      return invalid("error calling index: can't index item of type " +
                     std::string(to_string(current->kind())));
    }
  }
  return *current;
}

Result<Json> slice(const Arguments& args) {
  if (args.empty() || args.size() > 3 || !(args[0].is_string() || args[0].is_array()))
    return invalid("error calling slice: expected a string or a list, and at most two indexes");
  const size_t size = args[0].is_string() ? args[0].get_string().size() : args[0].get_array().size();
  size_t bounds[2] = {0, size};
  for (size_t i = 1; i < args.size(); ++i) {
    TRY(const int64_t n, to_index(args[i]));
    if (n < 0 || static_cast<size_t>(n) > size)
      return invalid("error calling slice: index out of range: " + std::to_string(n));
    bounds[i - 1] = static_cast<size_t>(n);
  }
  if (bounds[0] > bounds[1]) return invalid("error calling slice: invalid slice index");
  if (args[0].is_string()) return Json(sv(args[0].get_string()).substr(bounds[0], bounds[1] - bounds[0]));
  const auto& items = args[0].get_array();
  return Json(JsonArray(items.begin() + bounds[0], items.begin() + bounds[1]));
}

// Comparisons

// Returns a negative number, zero or a positive number, like strcmp. Null equals only null.
Result<int> compare(const Json& a, const Json& b) {
  if (is_number(a) && is_number(b))
    return to_double(a) < to_double(b) ? -1 : to_double(a) > to_double(b) ? 1 : 0;
  if (a.is_string() && b.is_string()) return a.get_string().compare(b.get_string());
  if (a.is_bool() && b.is_bool()) return static_cast<int>(a.get_bool()) - static_cast<int>(b.get_bool());
  if (a.is_null() || b.is_null()) return a.is_null() && b.is_null() ? 0 : 1;
  return invalid("error calling comparison: incompatible types for comparison");
}

// Implements eq, which is true if the first argument equals any of the others.
Result<Json> equal(const Arguments& args) {
  if (args.size() < 2) return invalid("error calling eq: missing argument for comparison");
  for (size_t i = 1; i < args.size(); ++i) {
    TRY(const int order, compare(args[0], args[i]));
    if (order == 0) return Json(true);
  }
  return Json(false);
}

TemplateFunction make_comparison(bool (*predicate)(int)) {
  return [predicate](const Arguments& args) -> Result<Json> {
    if (args.size() != 2)
      return invalid("wrong number of args for a comparison: want 2 got " + std::to_string(args.size()));
    TRY(const int order, compare(args[0], args[1]));
    return Json(predicate(order));
  };
}

// Text

// Implements the %q verb of printf.
std::string quote_string(std::string_view text) {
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

struct FormatVerb {
  bool left = false, zeros = false, plus = false;
  size_t width = 0;
  std::optional<size_t> precision;
  char letter = 0;
};

// Parses the flags, width, precision and letter after a "%", and advances `position` past them. The letter is
// 0 if the format ends first.
Result<FormatVerb> parse_verb(std::string_view format, size_t& position) {
  FormatVerb out;
  const auto parse_digits = [&]() -> Result<size_t> {
    size_t n = 0;
    for (; position < format.size() && format[position] >= '0' && format[position] <= '9'; ++position) {
      n = n * 10 + static_cast<size_t>(format[position] - '0');
      if (n > kMaxFormatWidth)
        return invalid("error calling printf: width or precision exceeds " + std::to_string(kMaxFormatWidth));
    }
    return n;
  };
  for (; position < format.size() && std::string_view("-+0# ").contains(format[position]); ++position) {
    out.left |= format[position] == '-';
    out.plus |= format[position] == '+';
    out.zeros |= format[position] == '0';
  }
  TRY(out.width, parse_digits());
  if (position < format.size() && format[position] == '.') {
    ++position;
    TRY(out.precision, parse_digits());
  }
  if (position < format.size()) out.letter = format[position++];
  return out;
}

// Implements %x and %X. A string becomes two digits for each byte, and a negative number keeps its sign.
std::string format_hex(const Json& value, bool upper_case) {
  std::string out;
  if (value.is_string()) out = hex(sv(value.get_string()));
  if (value.is_int64())
    out = (value.get_int64() < 0 ? "-" : "") +
          fmt::format("{:x}", value.get_int64() < 0 ? 0 - static_cast<uint64_t>(value.get_int64())
                                                    : static_cast<uint64_t>(value.get_int64()));
  if (value.is_uint64()) out = fmt::format("{:x}", value.get_uint64());
  return upper_case ? upper(out) : out;
}

// Formats one printf argument. Returns nullopt if the verb does not apply to its type.
std::optional<std::string> format_value(const FormatVerb& verb, const Json& value) {
  const bool is_integer = value.is_int64() || value.is_uint64();
  switch (verb.letter) {
    case 'v':
      return value.is_null() ? "<nil>" : format_template_value(value);
    case 's':
      if (is_integer || value.is_bool() || value.is_null()) return std::nullopt;
      return format_template_value(value).substr(0, verb.precision.value_or(std::string::npos));
    case 'q':
      return value.is_string() ? std::optional(quote_string(sv(value.get_string()))) : std::nullopt;
    case 'd':
      if (!is_integer) return std::nullopt;
      return (verb.plus && to_double(value) >= 0 ? "+" : "") + format_template_value(value);
    case 't':
      return value.is_bool() ? std::optional(format_template_value(value)) : std::nullopt;
    case 'x':
    case 'X':
      if (!is_integer && !value.is_string()) return std::nullopt;
      return format_hex(value, verb.letter == 'X');
    case 'f':
      if (!value.is_double()) return std::nullopt;
      return fmt::format("{:.{}f}", value.get_double(), verb.precision.value_or(6));
    default:
      return std::nullopt;
  }
}

// Returns text such as "int=1", which printf uses to report a bad argument.
std::string describe_with_type(const Json& value) {
  const std::string type = value.is_string()   ? "string="
                           : value.is_double() ? "float64="
                           : value.is_bool()   ? "bool="
                           : is_number(value)  ? "int="
                                               : "";
  return type + (value.is_null() ? "<nil>" : format_template_value(value));
}

// Pads to the verb's width, which counts UTF-8 characters. Leading zeros go after the sign.
std::string pad(const FormatVerb& verb, std::string text) {
  const auto is_first_byte = [](char c) { return (c & 0xc0) != 0x80; };
  const size_t length = static_cast<size_t>(std::ranges::count_if(text, is_first_byte));
  if (length >= verb.width) return text;
  const std::string padding(verb.width - length, verb.zeros && !verb.left ? '0' : ' ');
  if (verb.left) return text + padding;
  const bool has_sign = padding[0] == '0' && (text.starts_with('-') || text.starts_with('+'));
  return has_sign ? text.substr(0, 1) + padding + text.substr(1) : padding + text;
}

// Implements printf. As in Go, a mismatch between verbs and arguments is not an error: it appears in the
// output as text that starts with "%!".
Result<Json> print_formatted(const Arguments& args) {
  if (args.empty() || !args[0].is_string())
    return invalid("error calling printf: the first argument must be a format string");
  const std::string_view format = sv(args[0].get_string());
  std::string out;
  size_t next = 1;
  for (size_t position = 0; position < format.size();) {
    const size_t percent = format.find('%', position);
    out += format.substr(position, percent - position);
    if (percent == std::string_view::npos) break;
    position = percent + 1;
    TRY(const FormatVerb verb, parse_verb(format, position));
    const std::string letter = verb.letter ? std::string(1, verb.letter) : "";
    if (verb.letter == '%') {
      out += '%';
    } else if (letter.empty()) {
      out += "%!(NOVERB)";
    } else if (next >= args.size()) {
      out += "%!" + letter + "(MISSING)";
    } else {
      const Json& value = args[next++];
      const auto text = format_value(verb, value);
      out += text ? pad(verb, *text) : "%!" + letter + "(" + describe_with_type(value) + ")";
      TRYV(check_length(out));
    }
  }
  for (; next < args.size(); ++next) {
    out += "%!(EXTRA " + describe_with_type(args[next]) + ")";
    TRYV(check_length(out));
  }
  return Json(std::string_view(out));
}

// Returns the built-in print or println. print separates two values with a space if neither is a string.
// println separates all values.
TemplateFunction make_printer(bool is_println) {
  return [is_println](const Arguments& args) -> Result<Json> {
    std::string out;
    for (size_t i = 0; i < args.size(); ++i) {
      if (i > 0 && (is_println || (!args[i].is_string() && !args[i - 1].is_string()))) out += ' ';
      out += args[i].is_null() ? "<nil>" : format_template_value(args[i]);
      TRYV(check_length(out));
    }
    return Json(std::string_view(is_println ? out += '\n' : out));
  };
}

std::string escape_html(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const std::string_view entity = c == '"'    ? "&#34;"
                                    : c == '\'' ? "&#39;"
                                    : c == '&'  ? "&amp;"
                                    : c == '<'  ? "&lt;"
                                    : c == '>'  ? "&gt;"
                                                : "";
    out += entity.empty() ? std::string_view(&c, 1) : entity;
  }
  return out;
}

// Escapes text for a URL query, in which a space becomes "+".
std::string escape_query(std::string_view text) {
  std::string out;
  for (const auto& part : split(text, ' ')) out += url_encode(part) + "+";
  // This drops the "+" after the last part.
  return out.substr(0, out.size() - 1);
}

// Returns a function that joins its arguments as `print` does and escapes the result.
TemplateFunction make_escaper(std::string (*escape)(std::string_view)) {
  return [escape](const Arguments& args) -> Result<Json> {
    TRY(const Json text, make_printer(/*is_println=*/false)(args));
    return Json(std::string_view(escape(sv(text.get_string()))));
  };
}

Result<Json> negate(const Arguments& args) {
  if (args.size() != 1)
    return invalid("wrong number of args for not: want 1 got " + std::to_string(args.size()));
  return Json(!is_template_true(args[0]));
}

}  // namespace

const TemplateFunctions& template_builtins() {
  static const TemplateFunctions kBuiltins = {
      {"len", length},
      {"index", index},
      {"slice", slice},
      {"not", negate},
      {"eq", equal},
      {"ne", make_comparison([](int order) { return order != 0; })},
      {"lt", make_comparison([](int order) { return order < 0; })},
      {"le", make_comparison([](int order) { return order <= 0; })},
      {"gt", make_comparison([](int order) { return order > 0; })},
      {"ge", make_comparison([](int order) { return order >= 0; })},
      {"print", make_printer(/*is_println=*/false)},
      {"println", make_printer(/*is_println=*/true)},
      {"printf", print_formatted},
      {"html", make_escaper(escape_html)},
      {"urlquery", make_escaper(escape_query)},
  };
  return kBuiltins;
}

bool is_template_true(const Json& value) {
  if (value.is_string()) return !value.get_string().empty();
  if (value.is_array()) return !value.get_array().empty();
  if (value.is_object()) return !value.get_object().empty();
  return !is_blank(value);
}

std::string format_template_value(const Json& value) {
  if (value.is_null()) return "<no value>";
  if (value.is_string()) return str(value);
  if (value.is_double()) {
    const double d = value.get_double();
    // A whole number is printed without a fraction or an exponent, unless it has more than 21 digits.
    return d == std::trunc(d) && std::abs(d) < 1e21 ? fmt::format("{:.0f}", d) : fmt::format("{}", d);
  }
  std::string out;
  if (value.is_array()) {
    for (const auto& item : value.get_array()) out += " " + format_template_value(item);
    return "[" + out.substr(out.empty() ? 0 : 1) + "]";
  }
  if (!value.is_object()) return dump(value);
  // An object stands for a value with its own text (see go_value.h), a Go struct or, otherwise, a Go map.
  if (const Json* text = value.get_object().if_contains(kTemplateText)) return str(*text);
  if (value.get_object().contains(kTemplateRecord)) {  // The first member is the record marker.
    for (const auto& [key, member] : value.get_object()) {
      if (key == kTemplateRecord) continue;
      out += " " + (member.is_null() ? "<nil>" : format_template_value(member));
    }
    return "{" + out.substr(out.empty() ? 0 : 1) + "}";
  }
  std::map<std::string_view, const Json*> sorted;
  for (const auto& item : value.get_object()) sorted.emplace(item.key(), &item.value());
  for (const auto& [key, member] : sorted)
    out += (out.empty() ? "" : " ") + std::string(key) + ":" + format_template_value(*member);
  return "map[" + out + "]";
}

}  // namespace panal
