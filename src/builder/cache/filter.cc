#include "builder/cache/filter.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/text.h"

namespace panal {

namespace {

enum class Operator { kPresent, kEqual, kNotEqual, kMatches };

struct Condition {
  std::string field, value;
  Operator op = Operator::kPresent;
  std::shared_ptr<re2::RE2> pattern;
};

std::string flag_text(bool value) { return value ? "true" : ""; }

// Returns nullopt if there is no field of that name.
std::optional<std::string> cache_field(const CacheUsage& usage, const std::string& name) {
  // "regular" is a step image. The other types are directories that later builds modify.
  const bool is_mutable = usage.type != "regular";
  if (name == "id") return usage.id;
  if (name == "parent" || name == "parents") return usage.parent;
  if (name == "description") return usage.description;
  if (name == "type") return usage.type;
  if (name == "inuse") return flag_text(usage.in_use);
  if (name == "shared") return flag_text(usage.shared);
  if (name == "private") return flag_text(!usage.shared);
  if (name == "mutable") return flag_text(is_mutable);
  if (name == "immutable") return flag_text(!is_mutable);
  return std::nullopt;
}

std::string unquote(std::string_view text) {
  const bool quoted =
      text.size() > 1 && (text.front() == '"' || text.front() == '\'') && text.back() == text.front();
  return std::string(quoted ? text.substr(1, text.size() - 2) : text);
}

// Parses FIELD, which tests that the field is set, or FIELD followed by "==", "=", "!=" or "~=" and a value.
// "~=" takes a regular expression.
Result<Condition> parse_condition(const std::string& expression) {
  Condition out;
  const size_t pos = expression.find_first_of("=!~");
  out.field = trim(std::string_view(expression).substr(0, pos));
  // The empty record only tests whether the field exists.
  if (!cache_field({}, out.field))
    return fail(Code::kInvalid, "invalid filter '" + out.field.substr(0, 64) + "' for the build cache");
  if (pos == std::string::npos) return out;
  const std::string_view rest = std::string_view(expression).substr(pos);
  const std::string_view op_text = rest.substr(0, rest.starts_with("=") && !rest.starts_with("==") ? 1 : 2);
  out.value = unquote(trim(rest.substr(op_text.size())));
  if (op_text == "==" || op_text == "=")
    out.op = Operator::kEqual;
  else if (op_text == "!=")
    out.op = Operator::kNotEqual;
  else if (op_text == "~=")
    out.op = Operator::kMatches;
  else
    return fail(Code::kInvalid, "invalid filter '" + expression.substr(0, 128) + "'");
  if (out.op != Operator::kMatches) return out;
  out.pattern = std::make_shared<re2::RE2>(out.value, re2::RE2::Quiet);
  if (!out.pattern->ok())
    return fail(Code::kInvalid,
                "invalid filter '" + expression.substr(0, 128) + "': " + out.pattern->error());
  return out;
}

bool matches_condition(const Condition& condition, const CacheUsage& usage) {
  const std::string actual = cache_field(usage, condition.field).value_or("");
  // A boolean field is "true" or "". A filter may also write these as "1", and as "false" or "0".
  const std::string expected = condition.value == "1" && actual == "true" ? "true" : condition.value;
  const bool is_equal = actual == expected || (actual.empty() && (expected == "false" || expected == "0"));
  switch (condition.op) {
    case Operator::kPresent:
      return !actual.empty();
    case Operator::kEqual:
      return is_equal;
    case Operator::kNotEqual:
      return !is_equal;
    case Operator::kMatches:
      return re2::RE2::PartialMatch(actual, *condition.pattern);
  }
  return false;
}

}  // namespace

bool cache_field_equals(const CacheUsage& usage, const std::string& name, const std::string& value) {
  return matches_condition({name, unquote(trim(value)), Operator::kEqual, {}}, usage);
}

Result<CacheFilter> parse_cache_filter(const std::vector<std::string>& expressions) {
  std::vector<std::vector<Condition>> alternatives;
  for (const auto& expression : expressions) {
    if (trim(expression).empty()) continue;
    auto& conditions = alternatives.emplace_back();
    for (const auto& clause : split(expression, ',')) {
      TRY(conditions.emplace_back(), parse_condition(clause));
    }
  }
  if (alternatives.empty()) return CacheFilter();
  return [alternatives = std::move(alternatives)](const CacheUsage& usage) {
    return std::ranges::any_of(alternatives, [&](const auto& conditions) {
      return std::ranges::all_of(
          conditions, [&](const Condition& condition) { return matches_condition(condition, usage); });
    });
  };
}

}  // namespace panal
