#include "swarm/http_ingress/route_schemes.h"

#include <functional>
#include <set>

#include "swarm/http_ingress/haproxy_config.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/http_ingress/traefik_instance.h"
#include "swarm/http_ingress/values.h"

namespace panal {

std::map<std::string, TlsRequest> tls_requests(std::span<const HttpRoute> routes) {
  std::map<std::string, TlsRequest> requests;
  // An explicit choice wins over a default. RouteTls is ordered by precedence.
  std::map<std::string, std::pair<bool, RouteTls>> precedences;
  const auto request = [&](const std::string& name, RouteTls tls, bool is_explicit,
                           const std::string& secret) {
    const std::pair precedence(is_explicit, tls);
    // Clients send no server name for an IP address, so the proxy could not select a certificate for one.
    if (tls == RouteTls::kOff || name.empty() || is_address_host(name) || precedence <= precedences[name])
      return;
    precedences[name] = precedence;
    const bool stays_private = tls == RouteTls::kAcme && !is_explicit && is_private_host(name);
    requests[name] = {stays_private ? RouteTls::kInternal : tls, secret, stays_private};
  };
  for (const HttpRoute& route : routes) {
    for (const RouteMatch& match : route.matches)
      request(certificate_name(route, match.host), route.tls, route.has_explicit_tls, route.tls_secret);
    for (const auto& [name, tls] : route.pattern_certificates) request(name, tls, /*is_explicit=*/false, "");
  }
  return requests;
}

std::map<std::string, TlsRequest> proxy_tls_requests(std::span<const HttpRoute> routes,
                                                     const IngressSettings& settings) {
  std::map<std::string, TlsRequest> requests = tls_requests(routes);
  if (serves_default_certificate(settings) && std::ranges::any_of(routes, &HttpRoute::serves_https))
    requests.try_emplace(kDefaultCertificateHost);
  return requests;
}

void share_wildcards(std::vector<HttpRoute>& routes, const IngressSettings& settings) {
  // With a DNS job, the hosts may have certificates from earlier releases, which must stay in use.
  if (settings.acme.dns_provider.empty()) return;
  std::set<std::string> names;
  for (const auto& [key, list] : settings.traefik_options)
    if (key.contains(".tls.domains[") || key.starts_with("tls.stores.default.defaultgeneratedcert.domain."))
      for (const std::string& name : split_label_list(list))
        if (const auto host = parse_route_host(name); host && host->starts_with('*')) names.insert(*host);
  for (const HttpRoute& route : routes)
    names.insert(route.wildcard_certificates.begin(), route.wildcard_certificates.end());

  for (HttpRoute& route : routes) {
    if (route.tls != RouteTls::kAcme || route.has_guessed_schemes || is_http_route_label(route.label))
      continue;
    route.wildcard_certificates.clear();
    for (const RouteMatch& match : route.matches)
      if (const std::string wildcard = wildcard_of(match.host); names.contains(wildcard))
        route.wildcard_certificates.push_back(wildcard);
  }
}

// The certificate may come from another label. Without the redirect, a path with a password would stay on
// plain HTTP while the rest of its host is redirected.
void settle_https_redirects(std::vector<HttpRoute>& routes) {
  const auto requests = tls_requests(routes);
  const auto is_trusted = [&requests](const RouteMatch& match) {
    const auto request = requests.find(match.host);
    return request != requests.end() && request->second.source != RouteTls::kInternal;
  };
  const auto is_private = [&](const RouteMatch& match) {
    return is_private_host(match.host) && !is_trusted(match);
  };
  std::vector<HttpRoute> private_parts;
  for (HttpRoute& route : routes) {
    if (!is_http_route_label(route.label) || route.has_explicit_tls) continue;
    if (std::ranges::all_of(route.matches, is_trusted)) {
      route.plain_http = PlainHttp::kRedirect;
    } else if (std::ranges::all_of(route.matches, is_private)) {
      route.plain_http = PlainHttp::kServe;
    } else if (route.plain_http == PlainHttp::kRedirect && std::ranges::any_of(route.matches, is_private)) {
      HttpRoute& part = private_parts.emplace_back(route);
      part.id += "__private";
      part.plain_http = PlainHttp::kServe;
      std::erase_if(part.matches, std::not_fn(is_private));
      std::erase_if(route.matches, is_private);
    }
  }
  std::ranges::move(private_parts, std::back_inserter(routes));
}

void offer_https(std::vector<HttpRoute>& routes, const IngressSettings& settings) {
  const auto is_undecided = [](const HttpRoute& route) {
    return route.has_guessed_schemes && route.tls == RouteTls::kOff && !route.has_explicit_tls;
  };
  std::set<std::string> decided_hosts;
  for (const HttpRoute& route : routes)
    for (const RouteMatch& match : route.matches) {
      if (is_undecided(route)) continue;
      // A rule for all hosts matters only if HTTPS would avoid its protection.
      if (!match.host.empty() || (is_protected(route) && !route.serves_https))
        decided_hosts.insert(match.host);
    }
  const auto is_free = [&decided_hosts](const RouteMatch& match) {
    return !match.host.empty() && !match.host.starts_with('*') && !decided_hosts.contains(match.host) &&
           !decided_hosts.contains(wildcard_of(match.host)) && !decided_hosts.contains("");
  };
  for (HttpRoute& route : routes)
    if (is_undecided(route) && route.error.empty() && std::ranges::all_of(route.matches, is_free)) {
      route.serves_https = true;
      route.tls = default_route_tls(settings);
    }
}

}  // namespace panal
