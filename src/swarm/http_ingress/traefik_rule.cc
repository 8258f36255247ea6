#include "swarm/http_ingress/traefik_rule.h"

#include <algorithm>

#include "base/text.h"
#include "swarm/http_ingress/values.h"

namespace panal {

namespace {

constexpr size_t kMaxRuleBytes = 16 << 10;
constexpr size_t kMaxRuleMatches = 256;
constexpr int kMaxRuleDepth = 16;

using RuleMatches = std::vector<RouteMatch>;  // A request matches if any of them does.

RuleMatches every_request() { return {{.kind = PathMatch::kPrefix}}; }

// Returns true if `outer` matches every path that `inner` does. Hosts are ignored.
bool includes_path(const RouteMatch& outer, const RouteMatch& inner) {
  if (outer.kind == PathMatch::kPrefix) return inner.path.starts_with(outer.path);
  return inner.kind == PathMatch::kExact && inner.path == outer.path;
}

// Returns nullopt if no request matches both.
std::optional<RouteMatch> intersect_matches(const RouteMatch& a, const RouteMatch& b) {
  if (!a.host.empty() && !b.host.empty() && a.host != b.host) return std::nullopt;
  if (!includes_path(a, b) && !includes_path(b, a)) return std::nullopt;
  RouteMatch both = includes_path(a, b) ? b : a;
  both.host = a.host.empty() ? b.host : a.host;
  return both;
}

// A recursive descent parser. It fails on a syntax error, and continues after an unsupported matcher.
class TraefikRuleParser {
 public:
  explicit TraefikRuleParser(std::string_view text) : rest_(text) {}

  TraefikRule parse() {
    auto matches = rest_.size() <= kMaxRuleBytes ? parse_alternatives(0) : too_complex();
    if (matches && !trim(rest_).empty()) matches = syntax_error();
    if (matches && matches->empty()) matches = fail(Code::kInvalid, "the rule matches no request");
    if (!matches) return {every_request(), matches.error().message, RuleGap::kSyntax};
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
    return every_request();
  }
  bool consume(std::string_view token) {
    rest_ = trim(rest_);
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  Result<RuleMatches> parse_alternatives(int depth) {
    RuleMatches any;
    do {
      TRY(const RuleMatches next, parse_conjunction(depth));
      any.insert(any.end(), next.begin(), next.end());
      if (any.size() > kMaxRuleMatches) return too_complex();
    } while (consume("||"));
    return any;
  }

  // Parses operands that are joined by "&&". The result has the intersection of each combination of their
  // matches.
  Result<RuleMatches> parse_conjunction(int depth) {
    RuleMatches all = every_request();
    do {
      TRY(const RuleMatches next, parse_operand(depth));
      if (all.size() * next.size() > kMaxRuleMatches) return too_complex();
      for (const RouteMatch& a : std::exchange(all, {}))
        for (const RouteMatch& b : next)
          if (auto both = intersect_matches(a, b)) all.push_back(std::move(*both));
    } while (consume("&&"));
    return all;
  }

  Result<RuleMatches> parse_operand(int depth) {
    if (depth > kMaxRuleDepth) return too_complex();
    if (consume("!")) {
      TRYV(parse_operand(depth + 1));
      return unsupported(RuleGap::kConditions, "the operator ! is not supported");
    }
    if (!consume("(")) return parse_matcher();
    TRY(RuleMatches inner, parse_alternatives(depth + 1));
    if (!consume(")")) return syntax_error();
    return inner;
  }

  // Parses a call such as Host(`a`, `b`). Its arguments are alternatives, so each becomes one match.
  Result<RuleMatches> parse_matcher() {
    const std::string name(trim(rest_.substr(0, rest_.find('('))));
    if (name.empty() || !is_alphanumeric_or(name, "") || !consume(name) || !consume("("))
      return syntax_error();
    if (consume(")"))
      return unsupported(RuleGap::kSyntax,
                         quote_label_text(name) +
                             " has no argument; in a shell, put a label with backticks in single quotes");
    RuleMatches any;
    do {
      TRY(const std::string argument, parse_string());
      any.push_back(match_of(name, argument));
    } while (consume(","));
    if (!consume(")")) return syntax_error();
    return any;
  }

  Result<std::string> parse_string() {
    const char quote = consume("`") ? '`' : consume("\"") ? '"' : '\0';
    const size_t end = rest_.find(quote);
    if (quote == '\0' || end == std::string_view::npos) return syntax_error();
    std::string text(rest_.substr(0, end));
    rest_.remove_prefix(end + 1);
    return text;
  }

  // Converts one argument of Host, Path or PathPrefix. Any other matcher, or an invalid argument, is recorded
  // as unsupported and matches every request.
  RouteMatch match_of(const std::string& matcher, const std::string& argument) {
    const std::string name = lower(matcher);
    // The prefix also covers matchers such as HostRegexp, which leave the rule's hosts unknown.
    const RuleGap gap = name.starts_with("host") ? RuleGap::kHosts : RuleGap::kConditions;
    if (name != "host" && name != "path" && name != "pathprefix")
      return unsupported(gap, "the matcher " + quote_label_text(matcher) + " is not supported").front();
    const auto value = name == "host" ? parse_route_host(argument) : parse_route_path(argument);
    if (!value) return unsupported(gap, value.error().message).front();
    if (name == "host") return {.host = *value, .kind = PathMatch::kPrefix};
    return {.path = *value, .kind = name == "path" ? PathMatch::kExact : PathMatch::kPrefix};
  }

  std::string_view rest_;
  std::string unsupported_;  // the first reason
  RuleGap gap_ = RuleGap::kNone;
};

}  // namespace

TraefikRule parse_traefik_rule(std::string_view text) { return TraefikRuleParser(text).parse(); }

}  // namespace panal
