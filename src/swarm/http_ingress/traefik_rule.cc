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

// Traefik accepts a rule over the limits above, so the parser goes on to estimate its requests. Beyond these
// limits, the estimate grows to every request.
constexpr size_t kMaxEstimatedBytes = 128 << 10;
constexpr size_t kMaxEstimatedMatches = 1024;
constexpr size_t kMaxEstimatedPairs = 16 << 10;  // of all conjunctions together
constexpr int kMaxEstimatedDepth = 128;

constexpr const char* kTooComplexText = "the rule is too complex";
constexpr ErrorReason kRuleTooDeep{"the rule is nested too deeply"};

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

// Keeps only the hosts and literal paths, because the proxy tries matches with conditions one after the
// other.
void drop_conditions(RuleMatches& matches) {
  for (RouteMatch& match : matches)
    std::erase_if(match.conditions,
                  [](const RouteCondition& c) { return c.kind != ConditionKind::kHost || c.is_negated; });
  matches.erase(std::unique(matches.begin(), matches.end()), matches.end());
}

// Returns what is unknown about a rule if this matcher fails.
RuleGap gap_of_matcher(const std::string& name, const std::string& argument) {
  if (!name.starts_with("host")) return RuleGap::kConditions;
  // A wildcard or an IPv6 address matches requests in Traefik.
  const bool may_match = argument.contains('*') || std::ranges::count(argument, ':') > 1;
  return name == "host" && !may_match ? RuleGap::kInvalidHost : RuleGap::kHosts;
}

// Removes what Go ignores before a token.
std::string_view skip_blanks_and_comments(std::string_view text) {
  for (text = trim(text); text.starts_with("//") || text.starts_with("/*"); text = trim(text)) {
    const std::string_view terminator = text[1] == '/' ? "\n" : "*/";
    const size_t end = text.find(terminator, 2);
    if (end == std::string_view::npos) return text[1] == '/' ? std::string_view() : text;
    text.remove_prefix(end + terminator.size());
  }
  return text;
}

// A recursive descent parser for the Go expressions that Traefik accepts. It fails on a syntax error, and
// continues after an unsupported matcher or an exceeded limit. It moves each negation down to the matchers.
class TraefikRuleParser {
 public:
  TraefikRuleParser(std::string_view text, std::string_view syntax) : rest_(text), syntax_(syntax) {}

  TraefikRule parse() {
    if (rest_.size() > kMaxEstimatedBytes) return {{every_request()}, kTooComplexText, RuleGap::kConditions};
    if (rest_.size() > kMaxRuleBytes) exceed_limit();
    consume("\xef\xbb\xbf");  // a byte order mark
    auto matches = parse_alternatives(0, false);
    if (!matches && matches.error().is(kRuleTooDeep))
      return {{every_request()}, kTooComplexText, RuleGap::kConditions};
    if (matches && !skip_blanks_and_comments(rest_).empty()) matches = syntax_error();
    if (matches && matches->empty()) matches = fail(Code::kInvalid, "the rule matches no request");
    if (!matches) return {{every_request()}, matches.error().message, RuleGap::kSyntax};
    // Another alternative may be for all hosts.
    if (gap_ == RuleGap::kInvalidHost && std::ranges::count(*matches, "", &RouteMatch::host) > 1 &&
        has_other_matchers_)
      gap_ = RuleGap::kHosts;
    if (is_too_complex_) drop_conditions(*matches);
    return {std::move(*matches), unsupported_, gap_};
  }

 private:
  std::unexpected<Error> syntax_error() const {
    return fail(Code::kInvalid, "the rule has a syntax error at " + quote_label_text(rest_));
  }
  // Records a condition that is not understood, and returns the matches that make it count as true.
  RuleMatches unsupported(RuleGap gap, const std::string& reason) {
    gap_ = std::max(gap_, gap);
    if (unsupported_.empty()) unsupported_ = reason;
    return {every_request()};
  }
  void exceed_limit() {
    is_too_complex_ = true;
    unsupported(RuleGap::kConditions, kTooComplexText);
  }
  bool consume(std::string_view token) {
    rest_ = skip_blanks_and_comments(rest_);
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  // Returns the requests that match both operands, or either of them. Over a limit, it may return more.
  RuleMatches combine(RuleMatches a, const RuleMatches& b, bool needs_both) {
    const size_t count = needs_both ? a.size() * b.size() : a.size() + b.size();
    if (count > kMaxRuleMatches) exceed_limit();
    if (!needs_both) {
      if (count > kMaxEstimatedMatches) return {every_request()};
      a.insert(a.end(), b.begin(), b.end());
      return a;
    }
    if (count > std::min(kMaxEstimatedMatches, pairs_left_)) {
      // Each operand includes the result. One that names its hosts closes no other site.
      if (std::ranges::count(b, "", &RouteMatch::host) == 0) return b;
      return a;
    }
    if (is_too_complex_) pairs_left_ -= count;
    RuleMatches all;
    for (const RouteMatch& first : a)
      for (const RouteMatch& second : b) {
        if (first.conditions.size() + second.conditions.size() > kMaxMatchConditions) exceed_limit();
        auto both = intersect_matches(first, second);
        if (!both) continue;
        both->conditions.resize(std::min(both->conditions.size(), kMaxMatchConditions));
        all.push_back(std::move(*both));
      }
    return all;
  }

  Result<RuleMatches> parse_alternatives(int depth, bool negates) {
    TRY(RuleMatches matches, parse_conjunction(depth, negates));
    while (consume("||")) {
      TRY(const RuleMatches next, parse_conjunction(depth, negates));
      matches = combine(std::move(matches), next, /*needs_both=*/negates);
    }
    return matches;
  }

  Result<RuleMatches> parse_conjunction(int depth, bool negates) {
    TRY(RuleMatches matches, parse_operand(depth, negates));
    while (consume("&&")) {
      TRY(const RuleMatches next, parse_operand(depth, negates));
      matches = combine(std::move(matches), next, /*needs_both=*/!negates);
    }
    return matches;
  }

  Result<RuleMatches> parse_operand(int depth, bool negates) {
    if (depth > kMaxEstimatedDepth) return fail(Code::kInvalid, kRuleTooDeep, kTooComplexText);
    if (depth > kMaxRuleDepth) exceed_limit();
    if (consume("!")) return parse_operand(depth + 1, !negates);
    if (!consume("(")) return parse_matcher(negates);
    TRY(RuleMatches inner, parse_alternatives(depth + 1, negates));
    if (!consume(")")) return syntax_error();
    return inner;
  }

  // Parses a call such as Host(`a`, `b`). Its arguments are alternatives, except for those of a header or a
  // query.
  Result<RuleMatches> parse_matcher(bool negates) {
    const std::string written(trim(rest_.substr(0, rest_.find_first_of("(/"))));
    if (written.empty() || !is_alphanumeric_or(written, "") || !consume(written) || !consume("("))
      return syntax_error();
    if (consume(")"))
      return unsupported(RuleGap::kSyntax,
                         quote_label_text(written) +
                             " has no argument; in a shell, put a label with backticks in single quotes");
    std::vector<std::string> arguments;
    bool has_escape = false;
    for (bool is_closed = false; !is_closed;) {
      TRY(arguments.emplace_back(), parse_string(has_escape));
      consume("...");
      const bool has_comma = consume(",");
      is_closed = consume(")");
      if (!has_comma && !is_closed) return syntax_error();
    }
    if (has_escape)
      return unsupported(RuleGap::kConditions,
                         quote_label_text(written) + " has an unsupported escape sequence: use backticks");

    const std::string name = lower(written);
    has_other_matchers_ |= name != "host" || negates;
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
      // No request has a brace in its host, as it remains from a variable that was not expanded.
      if (name == "host" && !negates && argument.contains('{')) continue;
      auto match = header.empty() ? match_of(name, argument) : header_match(name, header, argument);
      const RuleGap gap = negates ? RuleGap::kConditions : gap_of_matcher(name, argument);
      const RuleMatches next = !match    ? unsupported(gap, match.error().message)
                               : negates ? negated(*match)
                                         : RuleMatches{*match};
      matches = combine(std::move(matches), next, /*needs_both=*/negates);
    }
    return matches;
  }

  // Sets `has_escape` if it leaves one of Go's escape sequences undecoded.
  Result<std::string> parse_string(bool& has_escape) {
    const char quote = consume("`") ? '`' : consume("\"") ? '"' : '\0';
    std::string text;
    for (size_t i = 0; quote != '\0' && i < rest_.size(); ++i) {
      if (rest_[i] == quote) {
        rest_.remove_prefix(i + 1);
        return text;
      }
      if (quote == '"' && rest_[i] == '\\') {
        ++i;
        if (i == rest_.size() || !std::string_view("\\\"abfnrtvxuU0123").contains(rest_[i])) break;
        has_escape |= rest_[i] != '\\';
      }
      text += rest_[i];
    }
    return syntax_error();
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
  bool is_too_complex_ = false;
  bool has_other_matchers_ = false;  // than Host
  size_t pairs_left_ = kMaxEstimatedPairs;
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
