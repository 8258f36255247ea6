#include "swarm/http_ingress/traefik_rule.h"

#include <algorithm>

#include "base/text.h"
#include "swarm/http_ingress/route_regex.h"
#include "swarm/http_ingress/values.h"

namespace panal {

namespace {

constexpr size_t kMaxRuleBytes = 16 << 10;
constexpr size_t kMaxRuleMatches = 256;
constexpr size_t kMaxMatchConditions =
    24;  // HAProxy reads 64 words of a line, and a rule may join two matches.
constexpr size_t kMaxQueryBytes = 256;
constexpr int kMaxRuleDepth = 16;

using RuleMatches = std::vector<RouteMatch>;  // A request matches if any of them does.
using ConditionKind = RouteCondition::Kind;

RouteMatch every_request() { return {.kind = PathMatch::kPrefix}; }

RouteMatch match_if(ConditionKind kind, std::string value, std::string header = {}) {
  return {.kind = PathMatch::kPrefix, .conditions = {{kind, std::move(value), std::move(header)}}};
}

std::string exact_regex(std::string_view text) { return "^" + regex_literal(text) + "$"; }

// Takes the match of a single matcher, and returns the match of all other requests, if there are any.
RuleMatches negated(RouteMatch match) {
  if (match.host.starts_with('*'))
    match = match_if(ConditionKind::kHost, "^[^.]+" + regex_literal(match.host.substr(1)) + "$");
  else if (!match.host.empty())
    match = match_if(ConditionKind::kHost, exact_regex(match.host));
  else if (match.kind == PathMatch::kExact)
    match = match_if(ConditionKind::kPath, exact_regex(match.path));
  else if (match.path != "/")
    match = match_if(ConditionKind::kPath, "^" + regex_literal(match.path));
  if (match.conditions.empty()) return {};
  match.conditions.front().is_negated = true;
  return {std::move(match)};
}

// Returns true if the text has a placeholder of Traefik 2, such as "{id}" or "{id:[0-9]+}".
bool has_placeholder(std::string_view text) {
  const size_t brace = text.find('{');
  return brace != std::string_view::npos && brace + 1 < text.size() &&
         std::isalpha(static_cast<unsigned char>(text[brace + 1]));
}

// Returns the position of the brace that closes the one at `open`, or else the last position.
size_t closing_brace(std::string_view text, size_t open) {
  int depth = 0;
  for (size_t i = open; i < text.size(); ++i) {
    if (text[i] == '{') ++depth;
    if (text[i] == '}' && --depth == 0) return i;
  }
  return text.size() - 1;
}

// Converts text with placeholders to a regular expression without anchors. `any` is that of a bare
// placeholder.
std::string expand_placeholders(std::string_view text, std::string_view any) {
  std::string out;
  for (size_t open = text.find('{'); open != std::string_view::npos; open = text.find('{')) {
    const size_t close = closing_brace(text, open);
    const std::string_view inner = text.substr(open + 1, close - open - 1);
    out += regex_literal(text.substr(0, open)) + "(?:";
    out += inner.contains(':') ? inner.substr(inner.find(':') + 1) : any;
    out += ')';
    text.remove_prefix(close + 1);
  }
  return out + regex_literal(text);
}

// Returns an expression for each encoding of `text` in a query, apart from the characters in `reserved`,
// which count only if they are escaped.
std::string query_text_regex(std::string_view text, std::string_view reserved) {
  std::string out;
  for (const char byte : text) {
    out += "(?:%(?i:" + hex({&byte, 1}) + ")";
    if (byte == ' ')
      out += "|\\+";
    else if (byte > ' ' && byte <= '~' && !reserved.contains(byte))
      out += "|" + regex_literal({&byte, 1});
    out += ')';
  }
  return out;
}

// Like Traefik, this reads a semicolon as a separator, and a parameter without "=" as an empty one.
Result<RouteMatch> query_match(const std::string& name, const std::string& value) {
  if (name.empty() || name.size() + value.size() > kMaxQueryBytes)
    return fail(Code::kInvalid, "the matcher \"query\" needs a name, and at most 256 bytes");
  return match_if(ConditionKind::kQuery, "(?:^|[&;])" + query_text_regex(name, "%&+;=") +
                                             (value.empty() ? "=?" : "=") + query_text_regex(value, "%&+;") +
                                             "(?:[&;]|$)");
}

bool matches_any_host(std::string regex) {
  for (const std::string_view ignored : {"(?i)", "(?:", "(", ")", "^", "$"})
    for (size_t at = regex.find(ignored); at != std::string::npos; at = regex.find(ignored))
      regex.erase(at, ignored.size());
  return regex == ".+" || regex == ".*" || regex == ".";
}

Result<RouteMatch> match_if_regex(ConditionKind kind, std::string regex, std::string header = {}) {
  TRYV(kind == ConditionKind::kHost ? check_host_regex(regex) : check_route_regex(regex));
  if (kind == ConditionKind::kHost && matches_any_host(regex)) return every_request();
  return match_if(kind, std::move(regex), std::move(header));
}

// A recursive descent parser. It fails on a syntax error, and continues after an unsupported matcher. It
// moves each negation down to the matchers.
class TraefikRuleParser {
 public:
  TraefikRuleParser(std::string_view text, std::string_view syntax) : rest_(text), syntax_(syntax) {}

  TraefikRule parse() {
    auto matches = rest_.size() <= kMaxRuleBytes ? parse_alternatives(0, false) : too_complex();
    if (matches && !trim(rest_).empty()) matches = syntax_error();
    if (matches && matches->empty()) matches = fail(Code::kInvalid, "the rule matches no request");
    if (!matches) return {{every_request()}, matches.error().message, RuleGap::kSyntax};
    return {std::move(*matches), unsupported_, gap_};
  }

 private:
  static Result<RuleMatches> too_complex() { return fail(Code::kInvalid, "the rule is too complex"); }
  std::unexpected<Error> syntax_error() const {
    return fail(Code::kInvalid, "the rule has a syntax error at " + quote_label_text(rest_));
  }
  // Records a condition that is not understood, and returns the matches that make it count as true.
  RuleMatches unsupported(RuleGap gap, const std::string& reason) {
    gap_ = std::max(gap_, gap);
    if (unsupported_.empty()) unsupported_ = reason;
    return {every_request()};
  }
  bool consume(std::string_view token) {
    rest_ = trim(rest_);
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  // Returns the requests that match both operands, or either of them.
  static Result<RuleMatches> combine(RuleMatches a, const RuleMatches& b, bool needs_both) {
    if ((needs_both ? a.size() * b.size() : a.size() + b.size()) > kMaxRuleMatches) return too_complex();
    if (!needs_both) {
      a.insert(a.end(), b.begin(), b.end());
      return a;
    }
    RuleMatches all;
    for (const RouteMatch& first : a)
      for (const RouteMatch& second : b) {
        if (first.conditions.size() + second.conditions.size() > kMaxMatchConditions) return too_complex();
        if (auto both = intersect_matches(first, second)) all.push_back(std::move(*both));
      }
    return all;
  }

  Result<RuleMatches> parse_alternatives(int depth, bool negates) {
    TRY(RuleMatches matches, parse_conjunction(depth, negates));
    while (consume("||")) {
      TRY(const RuleMatches next, parse_conjunction(depth, negates));
      TRY(matches, combine(std::move(matches), next, /*needs_both=*/negates));
    }
    return matches;
  }

  Result<RuleMatches> parse_conjunction(int depth, bool negates) {
    TRY(RuleMatches matches, parse_operand(depth, negates));
    while (consume("&&")) {
      TRY(const RuleMatches next, parse_operand(depth, negates));
      TRY(matches, combine(std::move(matches), next, /*needs_both=*/!negates));
    }
    return matches;
  }

  Result<RuleMatches> parse_operand(int depth, bool negates) {
    if (depth > kMaxRuleDepth) return too_complex();
    if (consume("!")) return parse_operand(depth + 1, !negates);
    if (!consume("(")) return parse_matcher(negates);
    TRY(RuleMatches inner, parse_alternatives(depth + 1, negates));
    if (!consume(")")) return syntax_error();
    return inner;
  }

  // Parses a call such as Host(`a`, `b`). Its arguments are alternatives, except for those of a header or a
  // query.
  Result<RuleMatches> parse_matcher(bool negates) {
    const std::string written(trim(rest_.substr(0, rest_.find('('))));
    if (written.empty() || !is_alphanumeric_or(written, "") || !consume(written) || !consume("("))
      return syntax_error();
    if (consume(")"))
      return unsupported(RuleGap::kSyntax,
                         quote_label_text(written) +
                             " has no argument; in a shell, put a label with backticks in single quotes");
    std::vector<std::string> arguments;
    do {
      TRY(arguments.emplace_back(), parse_string());
    } while (consume(","));
    if (!consume(")")) return syntax_error();

    const std::string name = lower(written);
    std::string header;
    if (name.starts_with("header") && arguments.size() == 2) {
      header = lower(arguments.front());
      arguments.erase(arguments.begin());
    }
    if (syntax_ == "v3" && name == "query" && arguments.size() <= 2) {
      const auto match = query_match(arguments.front(), arguments.size() == 2 ? arguments.back() : "");
      if (!match) return unsupported(RuleGap::kConditions, match.error().message);
      return negates ? negated(*match) : RuleMatches{*match};
    }
    if (syntax_ == "v3" && arguments.size() > 1 && !name.starts_with("query"))
      return fail(Code::kInvalid, "in Traefik 3, " + quote_label_text(written) + " takes one argument");
    RuleMatches matches = negates ? RuleMatches{every_request()} : RuleMatches{};
    for (const std::string& argument : arguments) {
      auto match = header.empty() ? match_of(name, argument) : header_match(name, header, argument);
      // A matcher such as HostRegexp leaves only the rule's hosts unknown.
      const RuleGap gap = name.starts_with("host") && !negates ? RuleGap::kHosts : RuleGap::kConditions;
      const RuleMatches next = !match    ? unsupported(gap, match.error().message)
                               : negates ? negated(*match)
                                         : RuleMatches{*match};
      TRY(matches, combine(std::move(matches), next, /*needs_both=*/negates));
    }
    return matches;
  }

  Result<std::string> parse_string() {
    const char quote = consume("`") ? '`' : consume("\"") ? '"' : '\0';
    const size_t end = rest_.find(quote);
    if (quote == '\0' || end == std::string_view::npos) return syntax_error();
    std::string text;
    for (size_t i = 0; i < end; ++i) {
      // In double quotes, Go reads two backslashes as one.
      const bool is_escape = quote == '"' && rest_[i] == '\\';
      if (is_escape && rest_[i + 1] != '\\') return syntax_error();
      if (is_escape) ++i;
      text += rest_[i];
    }
    rest_.remove_prefix(end + 1);
    return text;
  }

  Result<RouteMatch> match_of(const std::string& matcher, const std::string& argument) const {
    const bool is_template = syntax_ != "v3" && has_placeholder(argument);
    if (matcher == "host" || matcher == "hostheader") {
      TRY(std::string host, parse_route_host(argument));
      return RouteMatch{.host = std::move(host), .kind = PathMatch::kPrefix};
    }
    if (matcher == "hostregexp")
      return match_if_regex(ConditionKind::kHost, is_template || syntax_ == "v2"
                                                      ? "(?i)^" + expand_placeholders(argument, "[^.]+") + "$"
                                                      : argument);
    if (matcher == "path" || matcher == "pathprefix") {
      const bool is_exact = matcher == "path";
      if (is_template)
        return match_if_regex(ConditionKind::kPath,
                              "^" + expand_placeholders(argument, "[^/]+") + (is_exact ? "$" : ""));
      TRY(std::string path, parse_route_path(argument));
      return RouteMatch{.path = std::move(path), .kind = is_exact ? PathMatch::kExact : PathMatch::kPrefix};
    }
    if (matcher == "pathregexp") return match_if_regex(ConditionKind::kPath, argument);
    if (matcher == "method") return match_if_regex(ConditionKind::kMethod, exact_regex(upper(argument)));
    if (matcher != "clientip" || argument.contains(','))
      return fail(Code::kInvalid, "the matcher " + quote_label_text(matcher) + " is not supported");
    TRY(const auto list, parse_allow_list(argument));
    return match_if(ConditionKind::kPeer, list.subnets.front());
  }

  static Result<RouteMatch> header_match(const std::string& matcher, const std::string& header,
                                         const std::string& value) {
    const bool is_literal = matcher == "header" || matcher == "headers";
    const bool is_printable = std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; });
    if ((!is_literal && matcher != "headerregexp" && matcher != "headersregexp") ||
        !is_alphanumeric_or(header, "-_") || !is_printable)
      return fail(Code::kInvalid, "the matcher " + quote_label_text(matcher) + " is not supported for " +
                                      quote_label_text(header));
    if (is_literal) return match_if(ConditionKind::kHeader, exact_regex(value), header);
    return match_if_regex(ConditionKind::kHeader, value, header);
  }

  std::string_view rest_;
  const std::string_view syntax_;
  std::string unsupported_;  // the first reason
  RuleGap gap_ = RuleGap::kNone;
};

}  // namespace

TraefikRule parse_traefik_rule(std::string_view text, std::string_view syntax) {
  return TraefikRuleParser(text, syntax).parse();
}

std::vector<std::string> certificates_for_host_pattern(std::string_view regex) {
  if (regex.ends_with('$')) regex.remove_suffix(1);
  const size_t start = regex.find_last_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.\\") + 1;
  std::string suffix(regex.substr(start));
  std::erase(suffix, '\\');
  const char before = start == 0 ? '^' : regex[start - 1];
  // In "^(www\.)?example\.org", the literal end is a host itself, and the parent of others.
  const bool is_whole_name = !suffix.starts_with('.') && std::string_view("^?*").contains(before);
  std::vector<std::string> names = {is_whole_name ? suffix : wildcard_of(suffix)};
  if (is_whole_name && before != '^') names.push_back("*." + suffix);
  std::erase_if(names, [](const std::string& name) {
    return parse_route_host(name) != name ||
           (std::ranges::count(name, '.') < (name.starts_with('*') ? 2 : 1) && !is_private_host(name));
  });
  return names;
}

}  // namespace panal
