#include "swarm/http_ingress/route_regex.h"

#include <algorithm>

#include "base/text.h"
#include "swarm/http_ingress/values.h"

namespace panal {

namespace {

constexpr size_t kMaxRegexBytes = 512;
constexpr int kMaxRegexGroups = 7;  // HAProxy has nine, and two capture the text around the match.
constexpr int kMaxRegexLoops = 4;
constexpr int64_t kMaxRegexCount = 255;
constexpr int kMaxRegexChoices = 12;  // Each "?" and "|" may double the time.

bool is_plausible_regex(std::string_view text) {
  return !text.empty() && text.size() <= kMaxRegexBytes &&
         std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

// `letter` is the character after a backslash. Punctuation and the classes d, w and s, in either case, are
// supported.
bool is_supported_escape(std::string_view letter) {
  return !letter.empty() && (!is_alphanumeric_or(letter, "") || std::string_view("dDwWsS").contains(letter));
}

// Returns the length of the character class at the start of `text`, or 0 if it is not supported.
size_t character_class_length(std::string_view text) {
  const size_t first = text.starts_with("[^") ? 2 : 1;
  // PCRE reads these as the start of a POSIX class or of a collating element.
  if (text.starts_with("[:") || text.starts_with("[=") ||
      (text.starts_with("[.") && !text.starts_with("[.]")))
    return 0;
  for (size_t i = first; i < text.size(); ++i) {
    const std::string_view three = text.substr(i, 3);
    const bool is_range = three.size() == 3 && three[1] == '-' && is_alphanumeric_or(three, "-") &&
                          three[0] != '-' && three[0] <= three[2];
    // An empty class and a nested "[" are not supported. A "-" must be first, last, part of a range between
    // letters or digits, or follow such a range.
    if (text[i] == ']') return i == first ? 0 : i + 1;
    if (text[i] == '[' || (text[i] == '-' && i != first && !three.starts_with("-]"))) return 0;
    if (is_range) i += text.substr(i + 3).starts_with('-') ? 3 : 2;
    if (text[i] != '\\') continue;
    if (!is_supported_escape(text.substr(++i, 1))) return 0;
  }
  return 0;
}

// Returns the length of the count at the start of `text`, such as "{2}", "{2,}" or "{2,5}", or 0.
size_t count_length(std::string_view text) {
  const size_t close = text.find_first_not_of("0123456789,", 1);
  if (close == std::string_view::npos || text[close] != '}') return 0;
  const std::string_view inner = text.substr(1, close - 1);
  const size_t comma = inner.find(',');
  const auto least = parse_int(inner.substr(0, comma));
  const auto most = comma == std::string_view::npos || comma + 1 == inner.size()
                        ? least
                        : parse_int(inner.substr(comma + 1));
  if (!least || !most || *least > *most || *most > kMaxRegexCount) return 0;
  // Go reads a number with a leading zero as text.
  const std::string exact = std::to_string(*least);
  return inner == exact || inner == exact + "," || inner == exact + "," + std::to_string(*most) ? close + 1
                                                                                                : 0;
}

// Returns true if the content of a group is a class without a dot, a "+" and a dot. Such a group can match a
// text in only one way, however often it repeats.
bool is_label_group(std::string_view content) {
  if (content.starts_with("?:")) content.remove_prefix(2);
  if (!content.ends_with("+\\.")) return false;
  content.remove_suffix(3);
  return content == "\\w" || content == "[^.]" ||
         (content.starts_with('[') && character_class_length(content) == content.size() &&
          is_alphanumeric_or(content.substr(1, content.size() - 2), "-_"));
}

enum class RegexSubject { kAnyText, kHost };

// Reads an expression token by token, and counts its groups.
class RegexChecker {
 public:
  explicit RegexChecker(RegexSubject subject) : subject_(subject) {}

  // Returns the number of capturing groups, or nullopt if the expression is not supported.
  std::optional<int> check(std::string_view regex) {
    while (!regex.empty()) {
      const size_t length = read_token(regex);
      if (length == 0) return std::nullopt;
      regex.remove_prefix(length);
    }
    const bool is_valid =
        depth_ == 0 && groups_ <= kMaxRegexGroups && loops_ <= kMaxRegexLoops && choices_ <= kMaxRegexChoices;
    return is_valid ? std::optional(groups_) : std::nullopt;
  }

 private:
  enum class Token { kOther, kCharacter, kGroup, kLabel };

  // Returns the length of the first token, or 0 if it is not supported.
  size_t read_token(std::string_view text) {
    const Token previous = std::exchange(last_, Token::kOther);
    // A "?" after a quantifier makes it lazy.
    const size_t quantifier_length = text.substr(1).starts_with('?') ? 2 : 1;
    switch (text.front()) {
      case '*':
      case '+':
        // Any other repeated group can take exponential time.
        ++loops_;
        return previous == Token::kCharacter || previous == Token::kLabel ? quantifier_length : 0;
      case '?':
        ++choices_;
        return previous == Token::kOther ? 0 : quantifier_length;
      case '(':
        ++depth_;
        is_in_label_ = subject_ == RegexSubject::kHost && is_label_group(text.substr(1, text.find(')') - 1));
        if (text.starts_with("(?:")) return 3;
        ++groups_;
        return 1;
      case ')':
        last_ = std::exchange(is_in_label_, false) ? Token::kLabel : Token::kGroup;
        return --depth_ < 0 ? 0 : 1;
      case '|':
        ++choices_;
        return 1;
      case '^':
      case '$':
        return 1;
      case '{':
        // Before a letter, a brace is text, as in a placeholder that remains from Traefik 2.
        if (text.size() > 1 && std::isalpha(static_cast<unsigned char>(text[1]))) return 1;
        ++loops_;
        return previous == Token::kCharacter ? count_length(text) : 0;
      default:
        last_ = Token::kCharacter;
        if (text.front() == '\\') return is_supported_escape(text.substr(1, 1)) ? 2 : 0;
        return text.front() == '[' ? character_class_length(text) : 1;
    }
  }

  const RegexSubject subject_;
  Token last_ = Token::kOther;
  bool is_in_label_ = false;
  int depth_ = 0, groups_ = 0, loops_ = 0, choices_ = 0;
};

// Rewrites Go's group references, "$1" and "${1}", in HAProxy's syntax. The numbers grow by one, because the
// first group is the text before the match. Returns nullopt if the text has a backslash, or a reference that
// is not a number from 1 to `groups`.
std::optional<std::string> translate_replacement(std::string_view text, int groups) {
  std::string out;
  while (!text.empty()) {
    if (text.front() == '\\') return std::nullopt;
    if (text.front() != '$' || text.starts_with("$$")) {
      out += text.front();
      text.remove_prefix(text.front() == '$' ? 2 : 1);
      continue;
    }
    const bool is_braced = text.size() >= 4 && text[1] == '{' && text[3] == '}';
    // Go reads "$1x" as a group with the name "1x".
    const bool is_plain =
        text.size() == 2 || (text.size() > 2 && !is_alphanumeric_or(text.substr(2, 1), "_"));
    const int group = is_braced ? text[2] - '0' : is_plain ? text[1] - '0' : 0;
    if (group < 1 || group > groups) return std::nullopt;
    out += "\\" + std::to_string(group + 1);
    text.remove_prefix(is_braced ? 4 : 2);
  }
  return out;
}

}  // namespace

static Result<int> count_regex_groups(std::string_view regex, RegexSubject subject) {
  const auto groups = is_plausible_regex(regex) ? RegexChecker(subject).check(regex) : std::nullopt;
  if (groups) return *groups;
  return fail(Code::kInvalid, "the regular expression " + quote_label_text(regex) +
                                  " is invalid, too complex, or has flags or repeated groups");
}

static Result<> check_matcher_regex(std::string_view regex, RegexSubject subject) {
  constexpr std::string_view kIgnoreCase = "(?i)";
  TRYV(count_regex_groups(regex.substr(regex.starts_with(kIgnoreCase) ? kIgnoreCase.size() : 0), subject));
  return {};
}

Result<> check_route_regex(std::string_view regex) {
  return check_matcher_regex(regex, RegexSubject::kAnyText);
}

Result<> check_host_regex(std::string_view regex) { return check_matcher_regex(regex, RegexSubject::kHost); }

std::string regex_literal(std::string_view text) {
  std::string out;
  for (const char byte : text) {
    if (!is_alphanumeric_or({&byte, 1}, "/_-")) out += '\\';
    out += byte;
  }
  return out;
}

Result<RegexRewrite> translate_rewrite(const std::string& regex, const std::string& replacement) {
  TRY(const int groups, count_regex_groups(regex, RegexSubject::kAnyText));
  const auto translated =
      is_plausible_regex(replacement) ? translate_replacement(replacement, groups) : std::nullopt;
  if (!translated)
    return fail(Code::kInvalid,
                "the replacement " + quote_label_text(replacement) +
                    " is not supported: write a URL or a path, with ${1} for the first group");
  // Go replaces only the text that matches. Two more groups therefore capture the text before and after the
  // match, and the replacement puts it back.
  return RegexRewrite{"^(.*?)(?:" + regex + ")(.*)$",
                      "\\1" + *translated + "\\" + std::to_string(groups + 2)};
}

Result<RegexRewrite> translate_prefix(const std::string& regex) {
  TRY(const int groups, count_regex_groups(regex, RegexSubject::kAnyText));
  // The atomic group keeps the match that Go finds, which must not be empty.
  return RegexRewrite{"^((?>" + regex + "))(?!^)(?:/|(?<=/)|$)(.*)$", "/\\" + std::to_string(groups + 2)};
}

}  // namespace panal
