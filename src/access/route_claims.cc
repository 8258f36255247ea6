#include "access/route_claims.h"

#include <re2/re2.h>

#include <algorithm>

#include "swarm/http_ingress/routes.h"

namespace panal::access {

static constexpr const char* kClaimSource = "labels";

static std::vector<RouteClaim> parse_claims(Labels labels, IngressSettings settings,
                                            std::string_view source_id) {
  settings.traefik_labels = true;
  std::erase_if(settings.traefik_options,
                [](const auto& option) { return option.first.starts_with("providers."); });
  labels[kTraefikEnableLabel] = "true";
  const RouteSource source{
      .id = kClaimSource, .labels = std::move(labels), .networks = {{"network", "network"}}};
  std::vector<RouteClaim> claims;
  for (const HttpRoute& route : resolve_routes({&source, 1}, settings)) {
    if (route.source_id != source_id) continue;
    for (const RouteMatch& match : route.matches)
      claims.push_back({route.label, match, route.plain_http, route.serves_https, is_protected(route),
                        route.has_explicit_priority, route.entry_port});
  }
  return claims;
}

std::vector<RouteClaim> claims_of(Labels labels, const IngressSettings& settings) {
  return parse_claims(std::move(labels), settings, kClaimSource);
}

std::vector<RouteClaim> imported_claims(const IngressSettings& settings) {
  return parse_claims({}, settings, kTraefikSource);
}

// A pattern that does not compile names every host.
static bool pattern_names_host(const std::string& pattern, const std::string& host) {
  RE2::Options options(RE2::Quiet);
  options.set_case_sensitive(false);
  const RE2 regex(pattern, options);
  if (!regex.ok()) return true;
  const bool is_wildcard = host.starts_with('*');
  const bool is_fallback = RE2::PartialMatch("any.invalid", regex);
  const bool is_match = RE2::PartialMatch(is_wildcard ? "www" + host.substr(1) : host, regex);
  std::string literal = pattern;
  std::erase(literal, '\\');
  return !is_fallback && (is_match || (is_wildcard && literal.contains(host.substr(2))));
}

bool names_host(const RouteClaim& claim, const std::string& host) {
  const std::string named = describe_host(claim.match);
  if (named.starts_with('~')) return pattern_names_host(named.substr(1), host);
  return named == host || named == wildcard_of(host) || wildcard_of(named) == host;
}

static bool covers_path(const RouteMatch& outer, const RouteMatch& inner) {
  if (!inner.path.starts_with(outer.path)) return false;
  if (outer.kind == PathMatch::kExact) return inner.kind == PathMatch::kExact && inner.path == outer.path;
  if (outer.kind == PathMatch::kPrefix || outer.path == "/") return true;
  return inner.path == outer.path ? inner.kind != PathMatch::kPrefix : inner.path[outer.path.size()] == '/';
}

// Whether `a` is certain to win each request that both match.
static bool outranks(const RouteClaim& a, const RouteClaim& b) {
  if (a.match.kind != PathMatch::kSegments && b.match.kind != PathMatch::kSegments) {
    const bool yields_http = a.plain_http == PlainHttp::kRedirectIfUnrouted && b.plain_http != a.plain_http;
    return a.match.priority > b.match.priority && !yields_http;
  }
  // Between a label and a rule with conditions, the rule's middlewares decide.
  if (!a.match.conditions.empty() || !b.match.conditions.empty()) return b.match.host.empty();
  const auto specificity = [](const RouteMatch& match) {
    return std::pair(!match.host.starts_with('*'), match.path.size());
  };
  return specificity(a.match) > specificity(b.match);
}

bool takes_requests(const RouteClaim& claim, const RouteClaim& other, std::span<const RouteClaim> held) {
  const RouteMatch& match = claim.match;
  if (match.host.empty() || !names_host(other, match.host)) return false;
  if (!covers_path(match, other.match) && !covers_path(other.match, match)) return false;
  const auto already_has_them = [&](const RouteClaim& own) {
    const bool covers = own.entry_port == claim.entry_port && own.match.host == match.host &&
                        covers_path(own.match, match) && own.match.conditions.empty() &&
                        (own.serves_https || !claim.serves_https || !other.serves_https);
    return own == claim || (covers && outranks(own, other));
  };
  return !outranks(other, claim) && std::ranges::none_of(held, already_has_them);
}

}  // namespace panal::access
