#include "swarm/http_ingress/routes.h"

#include <algorithm>

#include "base/text.h"
#include "swarm/http_ingress/traefik_labels.h"
#include "swarm/http_ingress/values.h"

namespace panal {

namespace {

// Derives the routes of any of a set of sources, which share their Traefik middlewares.
class RouteParser {
 public:
  explicit RouteParser(const IngressSettings& settings) : settings_(settings) {}

  // Registers the source's Traefik labels and middlewares. Call it before parse(), and keep the source alive.
  void add(const RouteSource& source) {
    if (!settings_.traefik_labels || !is_traefik_enabled(source.labels)) return;
    middlewares_.add(traefik_labels_[&source] = group_traefik_labels(source.labels));
  }
  // Returns null unless the source uses Traefik's labels.
  const TraefikLabels* traefik_labels(const RouteSource& source) const {
    const auto labels = traefik_labels_.find(&source);
    return labels == traefik_labels_.end() ? nullptr : &labels->second;
  }
  std::vector<HttpRoute> parse(const RouteSource& source) const {
    std::vector<HttpRoute> routes = parse_panal_routes(source, settings_);
    if (const TraefikLabels* labels = traefik_labels(source))
      std::ranges::move(parse_traefik_routes(source, *labels, middlewares_, settings_),
                        std::back_inserter(routes));
    // A route with an error only responds with 503, so it needs no servers.
    for (HttpRoute& route : routes) route.has_servers &= route.error.empty();
    return routes;
  }

 private:
  const IngressSettings& settings_;
  std::map<const RouteSource*, TraefikLabels> traefik_labels_;
  TraefikMiddlewares middlewares_;
};

// Records which route has each host and path.
class RouteClaims {
 public:
  // Adds the route, and marks the matches that an earlier route has. Returns the conflicts.
  std::vector<std::string> add(HttpRoute& route) {
    std::vector<std::string> conflicts;
    for (RouteMatch& match : route.matches) {
      // The Traefik parser marks the matches that it could only estimate for an invalid router as taken, so
      // that they claim nothing.
      if (match.is_taken) continue;
      std::string conflict;
      for (std::string& key : keys_of(route, match)) {
        const auto claim =
            claims_.try_emplace(std::move(key), route.source_id, route.source_name, route.label);
        const Claim& first = claim.first->second;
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
    return conflicts;
  }

 private:
  struct Claim {
    std::string source_id, source_name, label;
  };

  // Returns the keys that the match claims, one for each scheme that the route serves. Two matches conflict
  // if they share a key. An explicit priority lets a router share a host and path.
  static std::vector<std::string> keys_of(const HttpRoute& route, const RouteMatch& match) {
    const std::string key = match.host + match.path + (match.kind == PathMatch::kExact ? " exact" : "") +
                            (route.has_explicit_priority ? " " + std::to_string(match.priority) : "");
    std::vector<std::string> keys;
    if (route.plain_http == PlainHttp::kServe) keys.push_back("http " + key);
    if (route.serves_https) keys.push_back("https " + key);
    return keys;
  }

  std::map<std::string, Claim> claims_;
};

}  // namespace

std::map<std::string, std::string> routing_labels(const std::map<std::string, std::string>& labels,
                                                  const IngressSettings& settings) {
  const bool uses_traefik = settings.traefik_labels && is_traefik_enabled(labels);
  std::map<std::string, std::string> out;
  for (const auto& [key, value] : labels)
    if (is_http_route_label(key) || (uses_traefik && is_traefik_label(key))) out.emplace(key, value);
  return out;
}

// Redirects a route without tls= to HTTPS if all its hosts get a certificate from ACME or from a secret, even
// through another label. Otherwise, a path with a password would stay on plain HTTP while the rest of its
// host is redirected.
static void inherit_https_redirects(std::vector<HttpRoute>& routes) {
  const auto requests = tls_requests(routes);
  const auto has_trusted_certificate = [&requests](const RouteMatch& match) {
    const auto request = requests.find(match.host);
    return request != requests.end() && request->second.source != RouteTls::kInternal;
  };
  for (HttpRoute& route : routes)
    if (is_http_route_label(route.label) && !route.has_explicit_tls &&
        std::ranges::all_of(route.matches, has_trusted_certificate))
      route.plain_http = PlainHttp::kRedirect;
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

  RouteClaims claims;
  std::vector<HttpRoute> routes;
  for (const RouteSource* source : by_rank)
    for (HttpRoute& route : parser.parse(*source)) {
      const std::vector<std::string> conflicts = claims.add(route);
      if (route.error.empty() && !conflicts.empty()) route.error = conflicts.front();
      routes.push_back(std::move(route));
    }
  inherit_https_redirects(routes);
  return routes;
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
  const auto is_wildcard = [](const RouteMatch& match) { return match.host.starts_with('*'); };
  if (!route.error.empty())
    return describe_route(route) + (route.matches.empty() ? " is not served: " : " returns 503: ") +
           route.error;
  if (route.tls != RouteTls::kAcme) return {};
  if (!settings.acme.is_enabled())
    return describe_route(route) + " uses the internal CA until you set up ACME with `panal ingress acme`";
  if (settings.acme.dns_job.empty() && std::ranges::any_of(route.matches, is_wildcard))
    return describe_route(route) +
           " uses the internal CA, because a wildcard needs `panal ingress acme --dns-job`";
  return {};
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

  RouteClaims claims;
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
  if (labels && labels->routers.empty()) review.warnings.push_back(labels->error);  // No route reports it.
  if (labels && labels->has_tcp_or_udp)
    review.warnings.emplace_back("Traefik's TCP and UDP routers are ignored: publish the port instead");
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

std::map<std::string, TlsRequest> tls_requests(std::span<const HttpRoute> routes) {
  std::map<std::string, TlsRequest> requests;
  // An explicit choice wins over a default. RouteTls is ordered by precedence.
  std::map<std::string, std::pair<bool, RouteTls>> precedences;
  for (const HttpRoute& route : routes)
    for (const RouteMatch& match : route.matches) {
      const std::pair precedence(route.has_explicit_tls, route.tls);
      // Clients send no server name for an IP address, so the proxy could not select a certificate for one.
      if (route.tls == RouteTls::kOff || match.host.empty() || is_address_host(match.host) ||
          precedence <= precedences[match.host])
        continue;
      precedences[match.host] = precedence;
      requests[match.host] = {route.tls, route.tls_secret};
    }
  return requests;
}

}  // namespace panal
