#include "swarm/http_ingress/auth_services.h"

#include <fmt/core.h>

#include <set>

#include "base/text.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/http_ingress/upstreams.h"
#include "swarm/http_ingress/values.h"

namespace panal {

namespace {

bool is_attached(const RouteSource& source, const std::string& network_id) {
  return std::ranges::count(source.networks, network_id, &RouteNetwork::id) > 0;
}

// Returns true if the step neither rejects nor changes an HTTPS request for authentication.
bool passes_auth_request(const Middleware& step) {
  using namespace middleware;
  if (const auto* headers = std::get_if<Headers>(&step))
    return std::ranges::all_of(headers->request,
                               [](const auto& header) { return lower(header.first) == "x-forwarded-proto"; });
  // The expression applies to the whole URL, which never starts with a slash.
  if (const auto* redirect = std::get_if<RedirectRegex>(&step))
    return redirect->regex.starts_with("^/") && redirect->regex.find_first_of("|?*{") == std::string::npos;
  return std::holds_alternative<Compress>(step) || std::holds_alternative<Cors>(step) ||
         std::holds_alternative<RedirectToHttps>(step) || std::holds_alternative<RateLimit>(step);
}

// Returns the router that receives all HTTPS requests for the step's URL, or null if that is not certain.
const HttpRoute* find_auth_site(std::span<const HttpRoute> routes, const middleware::ForwardAuth& auth) {
  const RouteMatch request{.host = split(auth.authority, ':').front(),
                           .path = split(auth.target, '?').front(),
                           .kind = PathMatch::kExact};
  // Traefik normalizes such a path before it chooses the router.
  if (!is_alphanumeric_or(request.path, "/-_.") || request.path.contains("//") || request.path.contains("/."))
    return nullptr;
  const HttpRoute* site = nullptr;
  int64_t priority = INT64_MIN;
  for (const HttpRoute& route : routes)
    for (const RouteMatch& match : route.matches) {
      if (!route.serves_https || route.entry_port != 0 || match.is_taken ||
          !intersect_matches(match, request))
        continue;
      if (is_http_route_label(route.label)) return nullptr;
      if (match.priority < priority || site == &route) continue;
      const bool is_certain =
          match.priority > priority && match.host == request.host && match.conditions.empty();
      site = is_certain ? &route : nullptr;
      priority = match.priority;
    }
  return site;
}

Result<> link_auth_site(std::span<const HttpRoute> routes, const HttpRoute& route,
                        middleware::ForwardAuth& auth) {
  const HttpRoute* site = find_auth_site(routes, auth);
  const bool may_use_container =
      route.source_id.starts_with(kContainerSourcePrefix) || route.source_id == kTraefikSource;
  if (!site || !site->error.empty() || !site->has_servers || is_external(*site) ||
      !std::ranges::all_of(site->middlewares, passes_auth_request) ||
      (site->source_id.starts_with(kContainerSourcePrefix) && !may_use_container))
    return fail(Code::kInvalid,
                "no router passes the URL unchanged to a service: use the service's own name and port, as in "
                "http://authelia:9091");
  auth.source_id = site->source_id;
  auth.network_id = site->network_id;
  auth.port = site->port;
  auth.protocol = site->protocol;
  return {};
}

class AuthServiceFinder {
 public:
  AuthServiceFinder(std::span<const RouteSource* const> sources, std::span<const HttpRoute> routes) {
    for (const RouteSource* source : sources) {
      by_name_[lower(source->name)].insert(source);
      for (const std::string& alias : source->aliases) by_name_[lower(alias)].insert(source);
    }
    for (const HttpRoute& route : routes)
      if (!route.network_id.empty()) routed_networks_.insert(route.network_id);
  }

  Result<> link(const HttpRoute& route, middleware::ForwardAuth& auth) const {
    std::string name = auth.authority.substr(0, auth.authority.find(':'));
    if (name.starts_with("tasks.")) name.erase(0, name.find('.') + 1);
    // HAProxy compares only DNS names, and would accept any certificate of a trusted CA for an address.
    if (auth.protocol == RouteProtocol::kVerifiedHttps && is_address_host(name))
      return fail(Code::kInvalid,
                  "the certificate of an IP address cannot be verified: use the server's name");
    // No alias can stand for an address, or for one of Traefik's extra hosts.
    const bool is_fixed = is_address_host(auth.upstream_host) || auth.upstream_host == kHostGatewayName;
    const auto found = find(name, route);
    if (is_fixed || (!found && found.error().code == Code::kNotFound && !auth.upstream_host.empty()))
      return {};
    if (!found) return fail(found.error());
    const RouteSource* source = *found;
    auth.source_id = source->id;
    // The proxy joins only the networks to which a route leads.
    for (const RouteNetwork& network : source->networks)
      if (network.id == route.network_id ||
          (auth.network_id.empty() && routed_networks_.contains(network.id)))
        auth.network_id = network.id;
    if (auth.network_id.empty())
      return fail(Code::kInvalid, source->name + " is on no network to which a route leads");
    return {};
  }

 private:
  Result<const RouteSource*> find(const std::string& name, const HttpRoute& route) const {
    std::set<const RouteSource*> found =
        by_name_.contains(name) ? by_name_.at(name) : std::set<const RouteSource*>{};
    // Only its own node knows a standalone container, whereas every node serves the route of a service.
    if (!route.source_id.starts_with(kContainerSourcePrefix) && route.source_id != kTraefikSource)
      std::erase_if(found, [](const RouteSource* source) { return source->is_container(); });
    if (found.empty())
      return fail(Code::kNotFound, "no service with routing labels has the name " + quote_label_text(name));
    if (found.size() > 1)
      std::erase_if(found,
                    [&route](const RouteSource* source) { return !is_attached(*source, route.network_id); });
    if (found.size() != 1)
      return fail(Code::kInvalid,
                  "several services have the name " + quote_label_text(name) + ": use the full name of one");
    return *found.begin();
  }

  std::map<std::string, std::set<const RouteSource*>> by_name_;
  std::set<std::string> routed_networks_;
};

}  // namespace

void link_auth_services(std::span<const RouteSource* const> sources, std::span<HttpRoute> routes) {
  if (std::ranges::none_of(routes, has_step<middleware::ForwardAuth>)) return;
  const AuthServiceFinder finder(sources, routes);
  for (HttpRoute& route : routes)
    for (Middleware& step : route.middlewares) {
      auto* auth = std::get_if<middleware::ForwardAuth>(&step);
      if (!auth || !route.error.empty()) continue;
      const auto linked = auth->names_site ? link_auth_site(routes, route, *auth) : finder.link(route, *auth);
      if (linked) continue;
      route.error = "forwardauth: " + linked.error().message;
      route.has_servers = false;
    }
}

std::string auth_backend_id(const middleware::ForwardAuth& auth) {
  if (auth.source_id.empty())
    return new_route({.id = kTraefikSource},
                     fmt::format("auth.{}.{}", auth.authority, static_cast<int>(auth.protocol)))
        .id;
  std::string key = fmt::format("auth.{}.{}.{}", auth.network_id, auth.port, static_cast<int>(auth.protocol));
  // A backend verifies one name, and a service may have several.
  if (auth.protocol == RouteProtocol::kVerifiedHttps) key += "." + auth.authority;
  return new_route({.id = auth.source_id}, key).id;
}

static HttpRoute auth_backend(const middleware::ForwardAuth& auth) {
  HttpRoute backend{.id = auth_backend_id(auth),
                    .source_id = auth.source_id,
                    .network_id = auth.network_id,
                    .port = auth.port,
                    .protocol = auth.protocol};
  backend.tls_server_name =
      tls_server_name_of(auth.authority.substr(0, auth.authority.find(':')), auth.protocol);
  if (auth.source_id.empty()) backend.upstreams = {{auth.upstream_host, auth.port}};
  return backend;
}

std::vector<HttpRoute> auth_backends(std::span<const HttpRoute> routes) {
  std::vector<HttpRoute> backends;
  std::set<std::string> ids;
  for (const HttpRoute& route : routes)
    for (const Middleware& step : route.middlewares)
      if (const auto* auth = std::get_if<middleware::ForwardAuth>(&step);
          auth && route.error.empty() && ids.insert(auth_backend_id(*auth)).second)
        backends.push_back(auth_backend(*auth));
  return backends;
}

}  // namespace panal
