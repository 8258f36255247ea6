#include "swarm/http_ingress/route_rules.h"

#include <set>

#include "swarm/http_ingress/route_maps.h"

namespace panal {

namespace {

constexpr int64_t kLastResortPriority = kUnroutedPriority + 1;

struct MatchOfRoute {
  const HttpRoute& route;
  const RouteMatch& match;
};

int64_t shifted_priority(const RouteMatch& match) {
  constexpr int64_t kShift = int64_t{1} << 32, kHighest = int64_t{1} << 62;
  return std::clamp(match.priority, -kShift, kHighest) + kShift + kLastResortPriority + 1;
}

int64_t http_priority(const MatchOfRoute& m) {
  return m.route.plain_http == PlainHttp::kRedirectIfUnrouted ? kLastResortPriority
                                                              : shifted_priority(m.match);
}

// Adds a rule that keeps a router for HTTP from opening what HTTPS protects, as build_route_maps() does for
// the matches without conditions.
void add_bypass_guard(const MatchOfRoute& plain, const MatchOfRoute& secure, RouteRules& out) {
  if (!plain.route.has_guessed_schemes || plain.route.serves_https || !secure.route.serves_https ||
      !bypasses(plain.route, secure.route))
    return;
  const bool covers_all_hosts = secure.match.host.empty() && secure.match.conditions.empty();
  if (covers_all_hosts && secure.route.source_id != plain.route.source_id) return;
  auto both = intersect_matches(plain.match, secure.match);
  if (!both) return;
  both->priority = INT64_MAX;
  // A router without TLS may have no certificate to redirect to, but it also serves HTTP.
  const bool redirects = secure.route.tls != RouteTls::kOff;
  out.has_https_redirect |= redirects;
  out.rules.push_back({.match = std::move(*both),
                       .backend = redirects ? kHttpsRedirectBackend : secure.route.id,
                       .is_strict = true});
}

void add_rules(const MatchOfRoute& m, const std::set<std::string>& protected_hosts, RouteRules& out) {
  const std::string& host = m.match.host;
  const bool is_near_protection = host.empty() || host.starts_with('*')
                                      ? !protected_hosts.empty()
                                      : protected_hosts.contains(host) ||
                                            protected_hosts.contains(wildcard_of(host)) ||
                                            protected_hosts.contains("");
  const bool excludes_path = std::ranges::any_of(m.match.conditions, [](const RouteCondition& condition) {
    return condition.kind == RouteCondition::Kind::kPath && condition.is_negated;
  });
  RouteRule rule{.is_https = true,
                 .match = m.match,
                 .backend = m.route.id,
                 .is_protected = is_protected(m.route),
                 .beats_labels = is_protected(m.route) && !host.empty(),
                 .rewrites_path = rewrites_path(m.route),
                 .is_strict = is_near_protection || excludes_path};
  rule.match.priority = shifted_priority(m.match);
  if (m.route.serves_https) out.rules.push_back(rule);
  if (m.route.serves_https && m.route.entry_port != 0) return;
  rule.is_https = false;
  rule.match.priority = http_priority(m);
  out.rules.push_back(std::move(rule));
}

}  // namespace

RouteRules build_route_rules(std::span<const HttpRoute> routes) {
  std::vector<MatchOfRoute> conditional, plain;
  std::set<std::string> protected_hosts;
  for (const HttpRoute& route : routes)
    for (const RouteMatch& match : route.matches) {
      if (is_protected(route) || rejects_all(route)) protected_hosts.insert(match.host);
      if (match.conditions.empty())
        plain.push_back({route, match});
      else if (!match.is_taken)
        conditional.push_back({route, match});
    }
  RouteRules out;
  if (conditional.empty()) return out;

  for (const MatchOfRoute& m : conditional) {
    add_rules(m, protected_hosts, out);
    for (const MatchOfRoute& other : conditional) add_bypass_guard(m, other, out);
    for (const MatchOfRoute& other : plain) {
      add_bypass_guard(m, other, out);
      add_bypass_guard(other, m, out);
    }
  }
  std::ranges::stable_sort(out.rules, std::greater(), [](const RouteRule& rule) {
    return std::pair(rule.match.priority, rule.is_protected);
  });

  const std::string highest = std::to_string(INT64_MAX);
  out.priorities[std::string("http:") + kHttpsRedirectBackend] = highest;
  for (const MatchOfRoute& m : plain) {
    const bool is_label = m.match.kind == PathMatch::kSegments;
    out.priorities["https:" + m.route.id] =
        is_label ? highest + ":label" : std::to_string(shifted_priority(m.match));
    out.priorities["http:" + m.route.id] = is_label ? highest + ":label" : std::to_string(http_priority(m));
  }
  return out;
}

}  // namespace panal
