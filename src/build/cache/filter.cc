#include "build/cache/filter.h"

#include <re2/re2.h>

#include <algorithm>

#include "base/text.h"

namespace panal {

namespace {

enum class Test { kPresent, kEqual, kNotEqual, kMatches };

struct Part {
  std::string field, value;
  Test test = Test::kPresent;
  std::shared_ptr<re2::RE2> pattern;
};

std::string yes_if(bool what) { return what ? "true" : ""; }

/// None: there is no such field.
std::optional<std::string> field_of(const CacheUsage& usage, const std::string& name) {
  const bool mutable_one = usage.type != "regular";
  if (name == "id") return usage.id;
  if (name == "parent" || name == "parents") return usage.parent;
  if (name == "description") return usage.description;
  if (name == "type") return usage.type;
  if (name == "inuse") return yes_if(usage.in_use);
  if (name == "shared") return yes_if(usage.shared);
  if (name == "private") return yes_if(!usage.shared);
  if (name == "mutable") return yes_if(mutable_one);
  if (name == "immutable") return yes_if(!mutable_one);
  return std::nullopt;
}

std::string unquoted(std::string_view text) {
  const bool quoted =
      text.size() > 1 && (text.front() == '"' || text.front() == '\'') && text.back() == text.front();
  return std::string(quoted ? text.substr(1, text.size() - 2) : text);
}

Result<Part> parse_part(const std::string& text) {
  Part out;
  const size_t at = text.find_first_of("=!~");
  out.field = trim(std::string_view(text).substr(0, at));
  if (!field_of({}, out.field))
    return fail(Code::kInvalid, "invalid filter '" + out.field.substr(0, 64) + "' for the build cache");
  if (at == std::string::npos) return out;
  const std::string_view rest = std::string_view(text).substr(at);
  const std::string_view sign = rest.substr(0, rest.starts_with("=") && !rest.starts_with("==") ? 1 : 2);
  out.value = unquoted(trim(rest.substr(sign.size())));
  if (sign == "==" || sign == "=")
    out.test = Test::kEqual;
  else if (sign == "!=")
    out.test = Test::kNotEqual;
  else if (sign == "~=")
    out.test = Test::kMatches;
  else
    return fail(Code::kInvalid, "invalid filter '" + text.substr(0, 128) + "'");
  if (out.test != Test::kMatches) return out;
  out.pattern = std::make_shared<re2::RE2>(out.value, re2::RE2::Quiet);
  if (!out.pattern->ok())
    return fail(Code::kInvalid, "invalid filter '" + text.substr(0, 128) + "': " + out.pattern->error());
  return out;
}

bool holds(const Part& part, const CacheUsage& usage) {
  const std::string have = field_of(usage, part.field).value_or("");
  const std::string want = part.value == "1" && have == "true" ? "true" : part.value;
  switch (part.test) {
    case Test::kPresent:
      return !have.empty();
    case Test::kEqual:
      return have == want || (have.empty() && (want == "false" || want == "0"));
    case Test::kNotEqual:
      return have != want;
    case Test::kMatches:
      return re2::RE2::PartialMatch(have, *part.pattern);
  }
  return false;
}

}  // namespace

bool cache_field_is(const CacheUsage& usage, const std::string& name, const std::string& value) {
  return holds({name, unquoted(trim(value)), Test::kEqual, {}}, usage);
}

Result<CacheFilter> parse_cache_filter(const std::vector<std::string>& texts) {
  std::vector<std::vector<Part>> any;
  for (const auto& text : texts) {
    if (trim(text).empty()) continue;
    auto& all = any.emplace_back();
    for (const auto& part : split(text, ',')) {
      TRY(all.emplace_back(), parse_part(part));
    }
  }
  if (any.empty()) return CacheFilter();
  return [any = std::move(any)](const CacheUsage& usage) {
    return std::ranges::any_of(any, [&](const auto& all) {
      return std::ranges::all_of(all, [&](const Part& part) { return holds(part, usage); });
    });
  };
}

}  // namespace panal
