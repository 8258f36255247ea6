#include "dockerfile/ignore.h"

#include <algorithm>
#include <optional>

#include "base/path.h"
#include "base/text.h"

namespace panal {

static constexpr size_t kMaxPatterns = 10'000, kMaxPatternBytes = 4096, kMaxPatternComponents = 256,
                        kMaxEmbeddedDoubleStars = 8;

// Returns whether `c` is in the class, such as "[a-z]", that starts at `p`, and advances `p` past it. Returns
// nullopt if the class is malformed.
template <class Char>
static std::optional<bool> match_character_class(std::basic_string_view<Char> pattern, size_t& p, Char c) {
  using Value = std::make_unsigned_t<Char>;
  ++p;
  const bool negated = p < pattern.size() && pattern[p] == '^';
  if (negated) ++p;
  bool found = false, any = false;
  const auto next = [&]() -> std::optional<Value> {
    if (p < pattern.size() && pattern[p] == '\\') ++p;
    if (p >= pattern.size()) return std::nullopt;
    return static_cast<Value>(pattern[p++]);
  };
  // Each iteration reads one character or range. An empty class and an unescaped "-" in place of a character
  // are malformed, as in Go.
  while (p < pattern.size() && (pattern[p] != ']' || !any)) {
    if (pattern[p] == '-' || pattern[p] == ']') return std::nullopt;
    const auto low = next();
    if (!low) return std::nullopt;
    auto high = low;
    if (p < pattern.size() && pattern[p] == '-') {
      ++p;
      if (p >= pattern.size() || pattern[p] == ']') return std::nullopt;
      high = next();
      if (!high) return std::nullopt;
    }
    found |= *low <= static_cast<Value>(c) && static_cast<Value>(c) <= *high;
    any = true;
  }
  if (p >= pattern.size()) return std::nullopt;
  ++p;
  return found != negated;
}

// Rejects a malformed character class and a trailing backslash.
static Result<> check_component(std::string_view pattern) {
  for (size_t p = 0; p < pattern.size();) {
    if (pattern[p] == '[') {
      if (!match_character_class(pattern, p, '\0')) return fail(Code::kInvalid, "syntax error in pattern");
    } else if (pattern[p] == '\\') {
      if (p + 1 >= pattern.size()) return fail(Code::kInvalid, "syntax error in pattern");
      p += 2;
    } else {
      ++p;
    }
  }
  return {};
}

// Matches one name against a pattern with *, ?, character classes and escapes. `pattern` must have passed
// check_component().
template <class Char>
static bool characters_match(std::basic_string_view<Char> pattern, std::basic_string_view<Char> name) {
  const auto is_star = [&](size_t p) { return pattern[p] == '*'; };
  // Returns how many pattern characters match name[n], or 0 if they do not match.
  const auto step = [&](size_t p, size_t n) -> size_t {
    if (pattern[p] == '?') return 1;
    if (pattern[p] == '[') {
      size_t end = p;
      return match_character_class(pattern, end, name[n]).value_or(false) ? end - p : 0;
    }
    const size_t escaped = pattern[p] == '\\' && p + 1 < pattern.size() ? 1 : 0;
    return pattern[p + escaped] == name[n] ? escaped + 1 : 0;
  };
  return match_with_stars(pattern.size(), name.size(), is_star, step);
}

// Decodes UTF-8. An invalid byte becomes a distinct value outside the Unicode range.
static std::u32string decode_utf8(std::string_view text) {
  std::u32string out;
  for (size_t i = 0; i < text.size();) {
    const auto byte = [&](size_t k) { return static_cast<uint8_t>(text[i + k]); };
    // The first byte gives the length of the sequence. A length of 0 means that it cannot start one.
    const size_t length = byte(0) < 0x80                      ? 1
                          : byte(0) >= 0xc2 && byte(0) < 0xe0 ? 2
                          : (byte(0) & 0xf0) == 0xe0          ? 3
                          : byte(0) >= 0xf0 && byte(0) < 0xf5 ? 4
                                                              : 0;
    bool valid = length > 0 && i + length <= text.size();
    char32_t code = length == 1 ? byte(0) : byte(0) & (0x7fu >> length);
    for (size_t k = 1; valid && k < length; ++k) {
      valid = (byte(k) & 0xc0) == 0x80;
      code = code << 6 | (byte(k) & 63u);
    }
    out += valid ? code : 0x110000u + byte(0);
    i += valid ? length : 1;
  }
  return out;
}

// A name that is not ASCII is decoded first, so that "?" and classes match characters instead of bytes.
static bool component_matches(std::string_view pattern, std::string_view name) {
  if (std::ranges::all_of(name, [](char c) { return static_cast<uint8_t>(c) < 0x80; }))
    return characters_match(pattern, name);
  const std::u32string p = decode_utf8(pattern), n = decode_utf8(name);
  return characters_match<char32_t>(p, n);
}

Result<bool> match_component(std::string_view pattern, std::string_view name) {
  TRYV(check_component(pattern));
  return component_matches(pattern, name);
}

// Matches the first `length` components of `path`, with ** as the wildcard.
static bool components_match(const std::vector<std::string>& pattern, const std::vector<std::string>& path,
                             size_t length) {
  const auto is_star = [&](size_t p) { return pattern[p] == "**"; };
  const auto step = [&](size_t p, size_t n) -> size_t { return component_matches(pattern[p], path[n]); };
  return match_with_stars(pattern.size(), length, is_star, step);
}

bool match_path(const std::vector<std::string>& pattern, const std::vector<std::string>& path) {
  return components_match(pattern, path, path.size());
}

Result<> PathPatterns::add(std::string text) {
  Pattern out;
  std::string_view rest = trim(text);
  if (rest.starts_with('!')) {
    out.exception = true;
    rest = trim(rest.substr(1));
    if (rest.empty()) return fail(Code::kInvalid, "illegal exclusion pattern: \"!\"");
  }
  if (rest.empty()) return {};
  if (rest.size() > kMaxPatternBytes) return fail(Code::kInvalid, "a pattern is longer than 4096 characters");
  const std::string cleaned = clean_path(rest);
  if (cleaned.empty()) return {};  // "." and "/" name the context itself
  out.components = split(cleaned, '/');
  if (out.components.back() == "**" &&
      std::ranges::any_of(out.components, [](const auto& component) { return component != "**"; }))
    out.components.emplace_back("*");  // "a/**" matches the content of a, but not a
  if (out.components.size() > kMaxPatternComponents)
    return fail(Code::kInvalid, "a pattern has too many path components");
  size_t embedded = 0;  // each one doubles the patterns that add_normalized() creates
  for (const auto& component : out.components)
    for (size_t pos = component == "**" ? std::string::npos : component.find("**"); pos != std::string::npos;
         pos = component.find("**", pos + 2))
      ++embedded;
  if (embedded > kMaxEmbeddedDoubleStars) return fail(Code::kInvalid, "a pattern has too many ** wildcards");
  for (const auto& component : out.components)
    if (!check_component(component))
      return fail(Code::kInvalid,
                  "failed to parse pattern \"" + std::string(rest) + "\": syntax error in pattern");
  return add_normalized(std::move(out));
}

// Rewrites a ** inside a component as separate patterns. Docker reads "a**b" as "a", then zero or more
// directories, then "b". It matches "ab" and "ax/y/b", but not "axb".
Result<> PathPatterns::add_normalized(Pattern pattern) {
  if (patterns_.size() >= kMaxPatterns) return fail(Code::kInvalid, "too many patterns");
  auto& components = pattern.components;
  const auto embedded = std::ranges::find_if(
      components, [](const std::string& component) { return component != "**" && component.contains("**"); });
  if (embedded == components.end()) {
    patterns_.push_back(std::move(pattern));
    return {};
  }
  const size_t cut = embedded->find("**");
  const std::string before = embedded->substr(0, cut);
  std::string after = embedded->substr(cut + 2);
  auto rest = embedded + 1;
  // In "a**/b", the next component is what follows the **. At the end of a pattern, "a**" is the same as
  // "a*".
  if (after.empty() && rest != components.end()) after = *rest++;
  if (after.empty()) {
    *embedded = before + "*";
    return add_normalized(std::move(pattern));
  }
  // "a**b" becomes `joined`, "ab", and `separate`, "a*/**/b". Without the "a", `separate` covers both.
  Pattern joined{{components.begin(), embedded}, pattern.exception}, separate = joined;
  joined.components.push_back(before + after);
  if (!before.empty()) separate.components.push_back(before + "*");
  separate.components.insert(separate.components.end(), {"**", after});
  for (auto* p : {&joined, &separate}) p->components.insert(p->components.end(), rest, components.end());
  if (!before.empty()) TRYV(add_normalized(std::move(joined)));
  return add_normalized(std::move(separate));
}

Result<PathPatterns> PathPatterns::parse(std::string_view text) {
  // This is the UTF-8 byte order mark.
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  PathPatterns out;
  for (const auto& line : split(text, '\n'))
    if (!line.starts_with('#')) TRYV(out.add(line));
  return out;
}

bool PathPatterns::matches(std::string_view path) const {
  const auto components = split(clean_path(path), '/');
  bool out = false;
  for (const auto& pattern : patterns_) {
    if (pattern.exception != out) continue;  // a match would not change the result
    for (size_t length = 1; length <= components.size(); ++length)
      if (components_match(pattern.components, components, length)) {
        out = !pattern.exception;
        break;
      }
  }
  return out;
}

bool PathPatterns::may_include_descendant(std::string_view path) const {
  const auto components = split(clean_path(path), '/');
  return std::ranges::any_of(patterns_, [&](const Pattern& pattern) {
    if (!pattern.exception) return false;
    // The exception is ruled out only by a mismatch before its first **, which could match anything.
    for (size_t i = 0;
         i < std::min(components.size(), pattern.components.size()) && pattern.components[i] != "**"; ++i)
      if (!component_matches(pattern.components[i], components[i])) return false;
    return true;
  });
}

}  // namespace panal
