#include "swarm/http_ingress/routes.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/text.h"
#include "model/traefik_label_syntax.h"
#include "swarm/http_ingress/auth_services.h"
#include "swarm/http_ingress/reserved_host.h"
#include "swarm/http_ingress/route_limits.h"
#include "swarm/http_ingress/traefik_routers.h"
#include "swarm/http_ingress/traefik_services.h"
#include "swarm/http_ingress/traefik_tcp.h"
#include "swarm/http_ingress/upstreams.h"
#include "swarm/http_ingress/values.h"

namespace panal {

namespace {

// Derives the routes of any of a set of sources, which share their Traefik middlewares.
class RouteParser {
 public:
  explicit RouteParser(const IngressSettings& settings)
      : settings_(settings), instance_(settings.traefik_options), middlewares_(instance_) {}

  // Registers the source's Traefik labels and middlewares. Call it before parse(), and keep the source alive.
  void add(const RouteSource& source) {
    if (!is_traefik_enabled(source.labels, settings_, provider_of(source))) return;
    TraefikLabels& labels = traefik_labels_[&source] = group_traefik_labels(source.labels);
    const Result<> syntax = instance_.is_known() ? check_traefik_label_syntax(source.labels) : Result<>{};
    const bool is_dropped = !syntax && instance_.facts().has_version2;
    if (!syntax) (is_dropped ? labels.error : labels.warning) = syntax.error().message;
    // A service keeps its middlewares, because a user who is no admin must not close the routers of others.
    if (!is_dropped || !source.is_container()) middlewares_.add(labels);
  }
  // Returns null unless the source uses Traefik's labels.
  const TraefikLabels* traefik_labels(const RouteSource& source) const {
    const auto labels = traefik_labels_.find(&source);
    return labels == traefik_labels_.end() ? nullptr : &labels->second;
  }
  std::vector<HttpRoute> parse(const RouteSource& source) const {
    if (source.id == kWebUiSource) return reserved_host_routes(source, settings_);
    std::vector<HttpRoute> routes = parse_panal_routes(source, settings_);
    for (const auto& [name, point] : instance_.entry_points())
      if (settings_.traefik_labels && point.served && !point.served->is_further() &&
          !point.served->ips.empty())
        for (HttpRoute& route : routes)
          route.warnings.push_back("the proxy listens only where Traefik did, such as on " + point.address);
    if (const TraefikLabels* labels = traefik_labels(source))
      std::ranges::move(parse_traefik_routes(source, *labels, {settings_, instance_, middlewares_}),
                        std::back_inserter(routes));
    return complete_routes(source, std::move(routes));
  }
  // Returns the routes of Traefik's own configuration, if it has sites or a source uses its labels. While
  // Traefik's service exists, its routers take the place of their stored copies.
  std::vector<HttpRoute> parse_own() const {
    if (traefik_labels_.empty() && !has_stored_sites(settings_)) return {};
    const RouteSource source = instance_.own_source();
    TraefikLabels own = group_traefik_labels(source.labels);
    std::erase_if(own.routers, [this](const auto& copy) {
      return std::ranges::any_of(traefik_labels_, [&copy](const auto& entry) {
        const auto router = entry.second.routers.find(copy.first);
        return router != entry.second.routers.end() &&
               traefik_option(router->second, "rule") == traefik_option(copy.second, "rule");
      });
    });
    own.services.merge(container_services(traefik_labels_, instance_));
    std::vector<HttpRoute> routes = parse_traefik_routes(source, own, {settings_, instance_, middlewares_});
    for (HttpRoute& route : routes)
      if (!route.error.empty())
        route.error += "; it is stored as " + stored_router_key(route.label) +
                       ", and removing it lets other routers have its requests";
    return complete_routes(source, std::move(routes));
  }

 private:
  static std::vector<HttpRoute> complete_routes(const RouteSource& source, std::vector<HttpRoute> routes) {
    for (HttpRoute& route : routes) {
      check_added_headers(route);
      check_external_route(source, route);
      // A route with an error only responds with 503, so it needs no servers.
      route.has_servers &= route.error.empty();
    }
    return routes;
  }

  const IngressSettings& settings_;
  const TraefikInstance instance_;
  std::map<const RouteSource*, TraefikLabels> traefik_labels_;
  TraefikMiddlewares middlewares_;
};

// Returns true if two sources define the same Traefik router and service, as those of a blue-green deployment
// do.
bool is_same_router(const HttpRoute& a, const HttpRoute& b) {
  const auto definition = [](const HttpRoute& r) {
    return std::tie(r.label, r.traefik_service, r.matches, r.middlewares, r.plain_http, r.serves_https, r.tls,
                    r.tls_server_name, r.error);
  };
  return !a.traefik_service.empty() && a.error.empty() && definition(a) == definition(b);
}

// Records which route has each host and path. The routes must stay where they are.
class RouteClaims {
 public:
  explicit RouteClaims(const IngressSettings& settings)
      : keeps_other_hosts_(read_traefik_facts(settings.traefik_options).has_version2) {}

  // Adds the route, and marks the matches that an earlier route has. Returns the conflicts.
  std::vector<std::string> add(HttpRoute& route) {
    if (const HttpRoute* twin = find_twin(route)) {
      route.balanced_by = twin->id;
      for (RouteMatch& match : route.matches) match.is_taken = true;
    }
    std::vector<std::string> conflicts;
    for (RouteMatch& match : route.matches) {
      // The Traefik parser marks the matches that it could only estimate for an invalid router as taken, so
      // that they claim nothing.
      if (match.is_taken) continue;
      std::string conflict;
      for (std::string& key : keys_of(route, match)) {
        const HttpRoute& first = *claims_.try_emplace(std::move(key), &route).first->second;
        if (first.source_id != route.source_id) {
          conflict = describe_match(match) + " is already routed to " + first.source_name;
          match.is_taken = true;
        } else if (first.label != route.label && is_http_route_label(route.label)) {
          // Within one source, only a "panal.ingress" label conflicts, because Traefik's routers have
          // priorities that decide between them.
          conflict = describe_match(match) + " is already in the label " + first.label;
        }
      }
      if (!conflict.empty()) conflicts.push_back(std::move(conflict));
    }
    if (!keeps_other_hosts_ || is_http_route_label(route.label) || is_protected(route) ||
        std::ranges::all_of(route.matches, &RouteMatch::is_taken))
      return conflicts;
    std::ranges::move(conflicts, std::back_inserter(route.warnings));
    return {};
  }

 private:
  const HttpRoute* find_twin(const HttpRoute& route) const {
    if (route.traefik_service.empty() || route.matches.empty()) return nullptr;
    for (const std::string& key : keys_of(route, route.matches.front()))
      if (const auto claim = claims_.find(key);
          claim != claims_.end() && is_same_router(*claim->second, route))
        return claim->second;
    return nullptr;
  }

  // Returns the keys that the match claims, one for each scheme that the route serves. Two matches conflict
  // if they share a key. An explicit priority lets a router share a host and path.
  static std::vector<std::string> keys_of(const HttpRoute& route, const RouteMatch& match) {
    std::string key = match.host + match.path + (match.kind == PathMatch::kExact ? " exact" : "") +
                      (route.has_explicit_priority ? " " + std::to_string(match.priority) : "");
    for (const RouteCondition& c : match.conditions)
      key += fmt::format(" {} {} {} {}", static_cast<int>(c.kind), c.is_negated, c.header, c.value);
    key += fmt::format(" {} {}", route.entry_port, route.is_tcp);
    std::vector<std::string> keys;
    if (route.plain_http == PlainHttp::kServe) keys.push_back("http " + key);
    if (route.serves_https) keys.push_back("https " + key);
    return keys;
  }

  std::map<std::string, const HttpRoute*> claims_;
  const bool keeps_other_hosts_;  // As in Traefik, an open router that loses one host serves the rest.
};

}  // namespace

std::map<std::string, std::string> routing_labels(const std::map<std::string, std::string>& labels,
                                                  const IngressSettings& settings, TraefikProvider provider) {
  const bool uses_traefik = is_traefik_enabled(labels, settings, provider);
  const std::string selector =
      uses_traefik ? traefik_constraint(settings.traefik_options, provider).value_or(TraefikConstraint{}).key
                   : "";
  std::map<std::string, std::string> out;
  for (const auto& [key, value] : labels)
    if (is_http_route_label(key) || (uses_traefik && is_traefik_label(key)) ||
        (!selector.empty() && key == selector))
      out.emplace(key, value);
  return out;
}

// Returns true if the failed router receives all requests that the other one would serve.
static bool closes(const HttpRoute& failed, const RouteMatch& wide, const HttpRoute& route,
                   const RouteMatch& match) {
  const auto both = intersect_matches(wide, match);
  const bool shares_scheme =
      route.serves_https ? failed.serves_https : failed.plain_http == PlainHttp::kServe;
  // A taken match yields to another source with the same host and path.
  const bool yields = wide.is_taken && failed.source_id != route.source_id && wide.host == match.host &&
                      wide.path == match.path;
  return failed.entry_port == route.entry_port && !route.is_tcp && shares_scheme && !yields &&
         wide.priority >= match.priority && both && both->host == match.host && both->path == match.path &&
         both->kind == match.kind && std::ranges::all_of(wide.conditions, [&match](const RouteCondition& c) {
           return std::ranges::count(match.conditions, c) > 0;
         });
}

// Sets `closed_by`, so that no report calls such a site healthy.
static void mark_closed_matches(std::vector<HttpRoute>& routes) {
  std::multimap<std::string, std::pair<const HttpRoute*, const RouteMatch*>> failed;  // by host
  for (const HttpRoute& route : routes)
    for (const RouteMatch& match : route.matches)
      if (!route.error.empty() && match.kind != PathMatch::kSegments)
        failed.insert({match.host, {&route, &match}});
  for (HttpRoute& route : routes) {
    if (failed.empty() || !route.error.empty() || is_http_route_label(route.label)) continue;
    for (RouteMatch& match : route.matches)
      for (const std::string& host : {match.host, wildcard_of(match.host), std::string()})
        for (auto [it, end] = failed.equal_range(host); it != end && match.closed_by.empty(); ++it)
          if (const auto [other, wide] = it->second; closes(*other, *wide, route, match))
            match.closed_by = other->label + " of " + other->source_name;
  }
}

std::vector<HttpRoute> resolve_routes(std::span<const RouteSource> sources, const IngressSettings& settings) {
  RouteParser parser(settings);
  std::vector<const RouteSource*> by_rank;
  for (const RouteSource& source : sources) {
    parser.add(source);
    by_rank.push_back(&source);
  }
  std::ranges::sort(by_rank, {},
                    [](const RouteSource* source) { return std::tie(source->rank, source->id); });

  std::vector<HttpRoute> routes;
  for (const RouteSource* source : by_rank)
    std::ranges::move(parser.parse(*source), std::back_inserter(routes));
  std::ranges::move(parser.parse_own(), std::back_inserter(routes));
  settle_tcp_ports(sources, settings.traefik_options, routes);

  RouteClaims claims(settings);
  for (HttpRoute& route : routes)
    if (const auto conflicts = claims.add(route); route.error.empty() && !conflicts.empty())
      route.error = conflicts.front();
  link_auth_services(by_rank, routes);
  offer_https(routes, settings);
  share_wildcards(routes, settings);
  if (const std::string reserved = find_reserved_host(sources); !reserved.empty())
    for (HttpRoute& route : routes) keep_off_reserved_host(route, reserved);
  settle_https_redirects(routes);
  mark_closed_matches(routes);
  return routes;
}

std::set<std::string> hosts_with_tls_options(std::span<const RouteSource> sources,
                                             const IngressSettings& settings) {
  const TraefikInstance instance(settings.traefik_options);
  std::map<std::string, std::set<std::string>> by_host;
  add_tls_options_by_host(group_traefik_labels(instance.own_source().labels), instance, by_host);
  for (const RouteSource& source : sources)
    if (is_traefik_enabled(source.labels, settings, provider_of(source)))
      add_tls_options_by_host(group_traefik_labels(source.labels), instance, by_host);
  std::set<std::string> hosts;
  // If the routers of a host disagree, Traefik uses the default options.
  for (const auto& [host, names] : by_host)
    if (names.size() == 1 && !names.contains("default")) hosts.insert(host);
  return hosts;
}

// ---- Checking a write

// Returns false if no label of `other` contains a host of `routes`, so that `other` need not be parsed.
static bool may_share_host(const RouteSource& other, const std::vector<HttpRoute>& routes) {
  std::string text;
  for (const auto& [key, value] : other.labels) text += lower(value);
  return std::ranges::any_of(routes, [&text](const HttpRoute& route) {
    return std::ranges::any_of(route.matches, [&text](const RouteMatch& m) { return text.contains(m.host); });
  });
}

// Rejects each of `routes` that asks for another certificate than an earlier route of the same host, because
// a host has only one.
static void review_certificates(std::span<const HttpRoute> routes, std::span<const HttpRoute> others,
                                RouteReview& review) {
  const auto chooses = [](const HttpRoute& route) {
    return route.has_explicit_tls && route.tls != RouteTls::kOff && route.error.empty();
  };
  std::map<std::string, const HttpRoute*> by_host;
  for (const HttpRoute& other : others)
    for (const RouteMatch& match : other.matches)
      if (chooses(other)) by_host.emplace(match.host, &other);
  for (const HttpRoute& route : routes) {
    if (!chooses(route)) continue;
    for (const RouteMatch& match : route.matches) {
      const HttpRoute& first = *by_host.emplace(match.host, &route).first->second;
      if (first.tls == route.tls && first.tls_secret == route.tls_secret) continue;
      std::string message = "label " + route.label + ": the label " + first.label + " of " +
                            first.source_name + " requests another certificate for " + match.host;
      review.rejections.push_back({route.label, {Code::kConflict, std::move(message)}});
    }
  }
}

// Returns a warning if the route has an error or cannot get the ACME certificate that it asks for, or an
// empty string.
static std::string route_warning(const HttpRoute& route, const IngressSettings& settings) {
  const auto is_wildcard = [](const RouteMatch& match) {
    return match.host.starts_with('*') && !is_private_host(match.host);
  };
  if (!route.error.empty())
    return describe_route(route) +
           (route.matches.empty() || route.is_tcp ? " is not served: " : " returns 503: ") + route.error;
  if (route.tls != RouteTls::kAcme) return {};
  if (!settings.acme.is_enabled())
    return describe_route(route) + " uses the internal CA until you set up ACME with `panal ingress acme`";
  if (!settings.acme.uses_dns() && std::ranges::any_of(route.matches, is_wildcard))
    return describe_route(route) +
           " uses the internal CA, because a wildcard needs `panal ingress acme --dns-provider`";
  return {};
}

// Warns of the ignored options of `routes`, and of a missing authentication service, which may be deployed
// next.
static void review_options(const RouteSource& source, std::span<const RouteSource> others,
                           std::vector<HttpRoute> routes, RouteReview& review) {
  std::erase_if(routes, [](const HttpRoute& route) { return !route.error.empty(); });
  const size_t own_count = routes.size();
  std::vector<const RouteSource*> sources = {&source};
  for (const RouteSource& other : others) {
    if (other.id == source.id) continue;
    sources.push_back(&other);
    // Any network of another source may be routed. Parsing all of them would be slow.
    for (const RouteNetwork& network : other.networks) routes.push_back({.network_id = network.id});
  }
  // The site that such a step names is among the routes that are not parsed here.
  for (HttpRoute& route : routes)
    std::erase_if(route.middlewares, [](const Middleware& step) {
      const auto* auth = std::get_if<middleware::ForwardAuth>(&step);
      return auth && auth->names_site;
    });
  link_auth_services(sources, routes);
  for (const HttpRoute& route : std::span(routes).first(own_count)) {
    if (!route.error.empty())
      review.warnings.push_back(describe_route(route) + " returns 503: " + route.error);
    for (const std::string& warning : route.warnings)
      review.warnings.push_back(describe_route(route) + ": " + warning);
  }
}

RouteReview review_routes(const RouteSource& source, std::span<const RouteSource> others,
                          const IngressSettings& settings) {
  RouteReview review;
  RouteParser parser(settings);
  parser.add(source);
  // A Traefik router may use a middleware that any other source defines.
  if (parser.traefik_labels(source))
    for (const RouteSource& other : others)
      if (other.id != source.id) parser.add(other);
  std::vector<HttpRoute> routes = parser.parse(source);
  for (const HttpRoute& route : routes)
    // An invalid "panal.ingress" label rejects the write, whereas an invalid Traefik router only causes a
    // warning.
    if (!route.error.empty() && is_http_route_label(route.label))
      review.rejections.push_back({route.label, {Code::kInvalid, route.error}});
    else
      review.warnings.push_back(route_warning(route, settings));
  review_options(source, others, routes, review);
  const std::string reserved = find_reserved_host(others);
  for (HttpRoute& route : routes)
    if (const std::string reason = keep_off_reserved_host(route, reserved); !reason.empty())
      review.rejections.push_back({route.label, {Code::kConflict, "label " + route.label + ": " + reason}});

  RouteClaims claims(settings);
  std::vector<HttpRoute> neighbors;
  for (const RouteSource& other : others) {
    if (other.id == source.id || !may_share_host(other, routes)) continue;
    parser.add(other);
    std::ranges::move(parser.parse(other), std::back_inserter(neighbors));
  }
  for (HttpRoute& neighbor : neighbors) claims.add(neighbor);
  review_certificates(routes, neighbors, review);
  for (HttpRoute& route : routes)
    for (const std::string& conflict : claims.add(route))
      review.rejections.push_back({route.label, {Code::kConflict, "label " + route.label + ": " + conflict}});

  const TraefikLabels* labels = parser.traefik_labels(source);
  if (labels && labels->routers.empty())  // No route reports these.
    review.warnings.insert(review.warnings.end(), {labels->error, labels->foreign_error});
  if (labels && has_ignored_routers(source, routes))
    review.warnings.emplace_back(
        "Traefik's TCP and UDP routers are ignored, except for TCP on an imported entry point of its own: "
        "publish the port instead");
  // The steps above add an empty string if they have nothing to report.
  std::erase(review.warnings, "");
  return review;
}

Result<std::vector<std::string>> check_routes(const RouteSource& source, std::span<const RouteSource> others,
                                              const IngressSettings& settings) {
  RouteReview review = review_routes(source, others, settings);
  if (!review.rejections.empty()) return fail(review.rejections.front().error);
  return std::move(review.warnings);
}

}  // namespace panal
