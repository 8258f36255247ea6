#include "swarm/http_ingress/route_maps.h"

#include <algorithm>
#include <set>

#include "base/text.h"

namespace panal {

namespace {

struct RouteCandidate {
  const HttpRoute* route = nullptr;
  const RouteMatch* match = nullptr;
  bool only_redirects = false;  // It sends the request on to HTTPS.
  bool is_last_resort = false;  // It loses to every other rule.
};
using RouteCandidates = std::vector<RouteCandidate>;

struct Winner {
  const HttpRoute* route = nullptr;  // null: the request is redirected to HTTPS
  bool is_protected = false;
  std::string backend() const { return route ? route->id : kHttpsRedirectBackend; }
};
using WinnersByKey = std::map<std::string, Winner>;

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
  return std::tuple(!c.is_last_resort, c.match->priority, !c.only_redirects, is_protected(*c.route));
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

// The winners over HTTPS whose protection must also hold for a Traefik router over HTTP. Either may be null.
struct HttpsCounterparts {
  // A rule without a host, such as one for error pages, does not count for a host that has no HTTPS.
  const HttpRoute* of_all_sources = nullptr;
  const HttpRoute* of_same_source = nullptr;  // It counts even if it has lost to another source.
};

HttpsCounterparts find_https_counterparts(const HttpRoute& plain, RouteCandidates matching) {
  const bool is_http_only = plain.has_explicit_tls && plain.tls == RouteTls::kOff;
  std::erase_if(matching, [is_http_only](const RouteCandidate& c) {
    // A router without entry points and TLS is on all entry points. Unless `plain` is limited to HTTP, the
    // two compete by priority on both.
    return !c.route->serves_https || (c.route->tls == RouteTls::kOff && !is_http_only);
  });
  // An open route that has merely lost a conflict must not close the route that has won it. Unlike a route
  // with an invalid label, it still has servers.
  std::erase_if(matching, [&plain](const RouteCandidate& c) {
    return c.match->is_taken && c.route->source_id != plain.source_id && c.route->has_servers &&
           std::ranges::none_of(c.route->middlewares, restricts_access);
  });
  for (RouteCandidate& candidate : matching) candidate.only_redirects = false;

  HttpsCounterparts found;
  if (std::ranges::any_of(matching, [](const RouteCandidate& c) { return !c.match->host.empty(); }))
    found.of_all_sources = select_route(matching);
  std::erase_if(matching, [&](const RouteCandidate& c) { return c.route->source_id != plain.source_id; });
  if (!matching.empty()) found.of_same_source = select_route(matching);
  return found;
}

// Calls `visit` with each path key of the candidates and of `more_keys`, and with the candidates that match
// it. Those of its prefixes match, too.
template <class Visit>
void for_each_path(const RouteCandidates& candidates, const std::set<std::string>& more_keys,
                   const Visit& visit) {
  std::map<std::string, RouteCandidates, std::less<>> by_key;
  for (const RouteCandidate& candidate : candidates)
    for (std::string& key : path_keys(*candidate.match)) by_key[std::move(key)].push_back(candidate);
  for (const std::string& key : more_keys) by_key.try_emplace(key);
  for (const auto& [key, unused] : by_key) {
    RouteCandidates matching;
    for_each_prefix(by_key, key, [&matching](const RouteCandidates& more) {
      matching.insert(matching.end(), more.begin(), more.end());
    });
    if (!matching.empty()) visit(key, matching);
  }
}

// Selects the winners over plain HTTP. Most installations of Traefik redirect the whole entry point for HTTP,
// so its routers have no middlewares. They must not open what is protected over HTTPS.
class HttpSelector {
 public:
  // Records the paths of a site on which a router would bypass a route of its own source. The router's other
  // hosts lead to the same tasks, so call this for all sites before select().
  void find_bypasses(const RouteCandidates& candidates) {
    const auto is_guard = [](const RouteCandidate& c) {
      return c.route->serves_https && (is_protected(*c.route) || rejects_all(*c.route));
    };
    if (std::ranges::none_of(candidates, is_guard)) return;
    for_each_path(candidates, {}, [this](const std::string& key, const RouteCandidates& matching) {
      for (const RouteCandidate& candidate : matching) {
        const HttpRoute& plain = *candidate.route;
        if (plain.serves_https || !plain.has_guessed_schemes) continue;
        const HttpRoute* secure = find_https_counterparts(plain, matching).of_same_source;
        if (secure && bypasses(plain, *secure)) bypassed_keys_[&plain].insert(key);
      }
    });
  }

  WinnersByKey select(const RouteCandidates& candidates) const {
    std::set<std::string> more_keys;
    for (const RouteCandidate& candidate : candidates)
      if (const auto keys = bypassed_keys_.find(candidate.route); keys != bypassed_keys_.end())
        more_keys.insert(keys->second.begin(), keys->second.end());
    WinnersByKey winners;
    for_each_path(candidates, more_keys, [&](const std::string& key, const RouteCandidates& matching) {
      winners[key] = select_winner(key, matching);
    });
    return winners;
  }

 private:
  Winner select_winner(const std::string& key, const RouteCandidates& matching) const {
    const HttpRoute& plain = *select_route(matching);
    Winner winner{&plain, is_protected(plain)};
    if (!plain.has_guessed_schemes) return winner;
    const HttpsCounterparts counterparts = find_https_counterparts(plain, matching);
    for (const HttpRoute* secure : {counterparts.of_all_sources, counterparts.of_same_source}) {
      if (!secure) continue;
      // A router without TLS may have no certificate to redirect to, but it also serves HTTP.
      if (bypasses(plain, *secure)) return {secure->tls == RouteTls::kOff ? secure : nullptr, true};
      // Another spelling of a redirected path must not reach an open route either.
      winner.is_protected |= is_protected(*secure);
    }
    return !counterparts.of_same_source && is_bypassed_elsewhere(plain, key) ? Winner{nullptr, true} : winner;
  }

  bool is_bypassed_elsewhere(const HttpRoute& plain, const std::string& key) const {
    const auto keys = bypassed_keys_.find(&plain);
    if (keys == bypassed_keys_.end()) return false;
    for (size_t length = 1; length <= key.size(); ++length)
      if (keys->second.contains(key.substr(0, length))) return true;
    return false;
  }

  std::map<const HttpRoute*, std::set<std::string>> bypassed_keys_;
};

WinnersByKey select_https_routes(const RouteCandidates& candidates) {
  WinnersByKey winners;
  for_each_path(candidates, {}, [&winners](const std::string& key, const RouteCandidates& matching) {
    const HttpRoute* route = select_route(matching);
    winners[key] = {route, is_protected(*route)};
  });
  return winners;
}

// Returns the zone of each lowercase key, or nothing if no route is protected.
std::map<std::string, size_t> assign_zones(const WinnersByKey& winners) {
  std::map<std::string, bool, std::less<>> protects;
  for (const auto& [key, winner] : winners) protects[lower(key)] |= winner.is_protected;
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

// Adds the site's entries to the maps, in the formats that RouteMaps describes.
void add_site(const std::string& site, const WinnersByKey& winners, RouteMaps& maps) {
  for (const auto& [key, winner] : winners) maps.has_https_redirect |= !winner.route;
  // If one route serves the whole site, the proxy can skip the lookup by path, and with it the check for dot
  // segments.
  const auto needs_check = [](const Winner& winner) { return winner.route && rewrites_path(*winner.route); };
  if (winners.size() == 1 && winners.contains("/") && !needs_check(winners.at("/"))) {
    maps.sites[site] = winners.at("/").backend();
    return;
  }
  maps.sites[site] = "@" + site;
  const auto zones = assign_zones(winners);
  for (const auto& [key, winner] : winners)
    maps.paths[site + key] =
        winner.backend() + (zones.empty() ? "" : ":" + std::to_string(zones.at(lower(key))));
  for (const auto& [key, zone] : zones) maps.zones[site + key] = std::to_string(zone);
  // The paths without a route need a zone, too, because a rule with conditions may serve them.
  if (!zones.empty()) maps.paths.try_emplace(site + "/", std::string(kUnroutedBackend) + ":0");
}

// Calls `visit` with each host as its site names it, and with its candidates. A host also gets those of its
// wildcard, and those that name no host.
template <class Visit>
void for_each_host(const std::map<std::string, RouteCandidates>& by_host, const Visit& visit) {
  for (const auto& [host, own] : by_host) {
    RouteCandidates candidates = own;
    const auto inherit = [&](const std::string& pattern) {
      if (const auto more = by_host.find(pattern); pattern != host && more != by_host.end())
        candidates.insert(candidates.end(), more->second.begin(), more->second.end());
    };
    if (host.contains('.')) inherit(wildcard_of(host));
    inherit("");
    visit(host.empty() ? "*" : host, candidates);
  }
}

}  // namespace

RouteMaps build_route_maps(std::span<const HttpRoute> routes) {
  RouteMaps maps;
  std::map<std::string, RouteCandidates> http, https;  // by host
  for (const HttpRoute& route : routes)
    for (const RouteMatch& match : route.matches) {
      if (!match.conditions.empty()) continue;
      if (route.entry_port == 0 || !route.serves_https)  // Only port 80 redirects by itself.
        http[match.host].push_back({&route, &match, route.plain_http != PlainHttp::kServe,
                                    route.plain_http == PlainHttp::kRedirectIfUnrouted});
      if (route.serves_https) https[match.host].push_back({.route = &route, .match = &match});
      maps.has_wildcard_hosts |= match.host.starts_with('*');
      maps.has_any_host |= match.host.empty();
    }

  HttpSelector selector;
  for_each_host(http, [&](const std::string&, const RouteCandidates& candidates) {
    selector.find_bypasses(candidates);
  });
  for_each_host(http, [&](const std::string& host, const RouteCandidates& candidates) {
    add_site("http:" + host, selector.select(candidates), maps);
  });
  for_each_host(https, [&](const std::string& host, const RouteCandidates& candidates) {
    add_site("https:" + host, select_https_routes(candidates), maps);
  });
  return maps;
}

}  // namespace panal
