#include "swarm/http_ingress/route_maps.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

namespace {

struct RouteCandidate {
  const HttpRoute* route = nullptr;
  const RouteMatch* match = nullptr;
  bool only_redirects = false;  // It sends the request on to HTTPS.
};
using RouteCandidates = std::vector<RouteCandidate>;
using WinnersByKey = std::map<std::string, const HttpRoute*>;

// Returns the match's path keys without their site. RouteMaps describes the format.
std::vector<std::string> path_keys(const RouteMatch& match) {
  if (match.kind == PathMatch::kExact) return {match.path + "?"};
  if (match.kind == PathMatch::kPrefix || match.path == "/") return {match.path};
  return {match.path + "?", match.path + "/"};
}

// Calls `visit` with the value of each key in `map` that is a prefix of `key`, or equal to it.
template <class Map, class Visit>
void for_each_prefix(const Map& map, std::string_view key, const Visit& visit) {
  for (size_t length = 1; length <= key.size(); ++length)
    if (const auto entry = map.find(key.substr(0, length)); entry != map.end()) visit(entry->second);
}

// These two return the sort keys of best_route(), where the greatest wins. In a tie, a route that serves the
// request wins over a redirect to HTTPS, and then a protected route wins.
auto specificity_order(const RouteCandidate& c) {
  const std::string& host = c.match->host;
  return std::tuple(!host.empty(), !host.starts_with('*'), c.match->path.size(), !c.only_redirects,
                    is_protected(*c.route));
}
auto priority_order(const RouteCandidate& c) {
  return std::tuple(c.match->priority, !c.only_redirects, is_protected(*c.route));
}

// Returns the winner among candidates that all match a request. Traefik's rules first compete by priority.
// Then the most specific host wins, and then the longest path.
const HttpRoute* best_route(const RouteCandidates& candidates) {
  // Only "panal.ingress" labels match by segments. The other kinds come from Traefik's rules.
  RouteCandidates finalists, rules;
  for (const RouteCandidate& candidate : candidates)
    (candidate.match->kind == PathMatch::kSegments ? finalists : rules).push_back(candidate);
  // A rule without a host loses to any label, so it must not first eliminate a rule that would win.
  if (!finalists.empty())
    std::erase_if(rules, [](const RouteCandidate& rule) { return rule.match->host.empty(); });
  if (!rules.empty()) finalists.push_back(std::ranges::max(rules, {}, priority_order));
  return std::ranges::max(finalists, {}, specificity_order).route;
}

// Like best_route(), but also resolves conflicts between sources, which are the services or containers whose
// labels define routes. A match is taken if a source of a lower rank has the same host and path, and it then
// yields to that source. It still competes with the other routes of its own source, which would otherwise
// receive the requests that it protects.
const HttpRoute* select_route(const RouteCandidates& matching) {
  const auto yields = [&matching](const RouteMatch& match) {
    return match.is_taken && std::ranges::any_of(matching, [&match](const RouteCandidate& other) {
             return !other.match->is_taken && other.match->host == match.host &&
                    other.match->path == match.path;
           });
  };
  RouteCandidates competing, yielding;
  for (const RouteCandidate& candidate : matching)
    (yields(*candidate.match) ? yielding : competing).push_back(candidate);
  const HttpRoute* winner = best_route(competing);
  if (yielding.empty()) return winner;
  for (const RouteCandidate& candidate : yielding)
    if (candidate.route->source_id == winner->source_id) competing.push_back(candidate);
  return best_route(competing);
}

// Returns the winner for each path key. The candidates of its prefixes compete, too.
WinnersByKey select_routes(const RouteCandidates& candidates) {
  std::map<std::string, RouteCandidates, std::less<>> by_key;
  for (const RouteCandidate& candidate : candidates)
    for (std::string& key : path_keys(*candidate.match)) by_key[std::move(key)].push_back(candidate);
  WinnersByKey winners;
  for (const auto& [key, unused] : by_key) {
    RouteCandidates matching;
    for_each_prefix(by_key, key, [&matching](const RouteCandidates& more) {
      matching.insert(matching.end(), more.begin(), more.end());
    });
    winners[key] = select_route(matching);
  }
  return winners;
}

// Returns the zone of each lowercase key, or nothing if no route is protected.
std::map<std::string, size_t> assign_zones(const WinnersByKey& winners) {
  std::map<std::string, bool, std::less<>> protects;
  for (const auto& [key, route] : winners) protects[lower(key)] |= is_protected(*route);
  std::map<std::string, size_t> zones;
  size_t count = 0;
  for (const auto& [key, unused] : protects) {
    bool is_inside = false;
    for_each_prefix(protects, key, [&is_inside](bool is_protected_key) { is_inside |= is_protected_key; });
    zones[key] = is_inside ? ++count : 0;
  }
  if (count == 0) zones.clear();
  return zones;
}

// Returns true if the route prepends a prefix to the path. Its site always needs the lookup by path: a dot
// segment in a request could escape from the prefix, and the proxy checks only the paths that it looks up.
bool adds_prefix(const HttpRoute& route) {
  return std::ranges::any_of(route.middlewares, [](const Middleware& step) {
    return std::holds_alternative<middleware::AddPrefix>(step);
  });
}

// Adds the site's entries to the maps, in the formats that RouteMaps describes.
void add_site(const std::string& site, const RouteCandidates& candidates, RouteMaps& maps) {
  const WinnersByKey winners = select_routes(candidates);
  // One route serves the whole site, so the proxy can skip the lookup by path.
  if (winners.size() == 1 && winners.contains("/") && !adds_prefix(*winners.at("/"))) {
    maps.sites[site] = winners.at("/")->id;
    return;
  }
  maps.sites[site] = "@" + site;
  const auto zones = assign_zones(winners);
  for (const auto& [key, route] : winners)
    maps.paths[site + key] = route->id + (zones.empty() ? "" : ":" + std::to_string(zones.at(lower(key))));
  for (const auto& [key, zone] : zones) maps.zones[site + key] = std::to_string(zone);
}

// Adds the site of each host for one scheme. A host also gets the candidates of its wildcard, and those that
// name no host.
void add_sites(const std::string& scheme, const std::map<std::string, RouteCandidates>& by_host,
               RouteMaps& maps) {
  for (const auto& [host, own] : by_host) {
    RouteCandidates candidates = own;
    const auto inherit = [&](const std::string& pattern) {
      if (const auto more = by_host.find(pattern); pattern != host && more != by_host.end())
        candidates.insert(candidates.end(), more->second.begin(), more->second.end());
    };
    if (host.contains('.')) inherit("*" + host.substr(host.find('.')));
    inherit("");
    add_site(scheme + ":" + (host.empty() ? "*" : host), candidates, maps);
    maps.has_wildcard_hosts |= host.starts_with('*');
    maps.has_any_host |= host.empty();
  }
}

}  // namespace

RouteMaps build_route_maps(std::span<const HttpRoute> routes) {
  std::map<std::string, RouteCandidates> http, https;  // by host
  for (const HttpRoute& route : routes)
    for (const RouteMatch& match : route.matches) {
      http[match.host].push_back({&route, &match, route.plain_http == PlainHttp::kRedirect});
      if (route.serves_https) https[match.host].push_back({.route = &route, .match = &match});
    }
  RouteMaps maps;
  add_sites("http", http, maps);
  add_sites("https", https, maps);
  return maps;
}

}  // namespace panal
