#include "swarm/http_ingress/route.h"

#include <set>

#include "base/text.h"
#include "model/container.h"

namespace panal {

bool restricts_access(const Middleware& step) {
  return std::holds_alternative<middleware::AllowList>(step) ||
         std::holds_alternative<middleware::BasicAuth>(step) ||
         std::holds_alternative<middleware::ForwardAuth>(step);
}

bool is_protected(const HttpRoute& route) {
  return !route.error.empty() || std::ranges::any_of(route.middlewares, restricts_access);
}

bool rejects_all(const HttpRoute& route) {
  return !route.error.empty() || (!route.has_servers && route.middlewares.empty());
}

bool bypasses(const HttpRoute& plain, const HttpRoute& secure) {
  if (!plain.has_servers || !plain.error.empty() || plain.plain_http != PlainHttp::kServe ||
      has_step<middleware::RedirectToHttps>(plain))
    return false;
  return rejects_all(secure) || std::ranges::any_of(secure.middlewares, [&plain](const Middleware& step) {
           return restricts_access(step) && std::ranges::count(plain.middlewares, step) == 0;
         });
}

bool rewrites_path(const HttpRoute& route) {
  return has_step<middleware::AddPrefix>(route) || has_step<middleware::ReplacePath>(route);
}

std::string wildcard_of(const std::string& host) {
  return host.contains('.') ? "*" + host.substr(host.find('.')) : "";
}

static bool includes_host(const RouteMatch& outer, const RouteMatch& inner) {
  return outer.host.empty() || outer.host == inner.host || outer.host == wildcard_of(inner.host);
}

// A match by segments counts as a prefix, which includes more.
static bool includes_path(const RouteMatch& outer, const RouteMatch& inner) {
  if (outer.kind != PathMatch::kExact) return inner.path.starts_with(outer.path);
  return inner.kind == PathMatch::kExact && inner.path == outer.path;
}

std::optional<RouteMatch> intersect_matches(const RouteMatch& a, const RouteMatch& b) {
  if (!includes_host(a, b) && !includes_host(b, a)) return std::nullopt;
  if (!includes_path(a, b) && !includes_path(b, a)) return std::nullopt;
  RouteMatch both = includes_path(a, b) ? b : a;
  both.host = includes_host(a, b) ? b.host : a.host;
  both.conditions = a.conditions;
  both.conditions.insert(both.conditions.end(), b.conditions.begin(), b.conditions.end());
  return both;
}

std::string certificate_name(const HttpRoute& route, const std::string& host) {
  if (route.wildcard_certificates.empty()) return host;
  return std::ranges::count(route.wildcard_certificates, wildcard_of(host)) ? wildcard_of(host) : host;
}

std::string describe_host(const RouteMatch& match) {
  if (!match.host.empty()) return match.host;
  for (const RouteCondition& condition : match.conditions)
    if (condition.kind == RouteCondition::Kind::kHost && !condition.is_negated) return "~" + condition.value;
  return "*";
}

std::string describe_match(const RouteMatch& match) {
  const bool is_whole_host = match.path == "/" && match.kind != PathMatch::kExact;
  return describe_host(match) + (is_whole_host ? "" : match.path);
}

std::string describe_route(const HttpRoute& route) {
  if (route.matches.empty()) return route.label;
  std::vector<std::string> matches;
  matches.reserve(route.matches.size());
  for (const RouteMatch& match : route.matches) matches.push_back(describe_match(match));
  return join(matches, ", ") + (route.entry_port == 0 ? "" : " on port " + std::to_string(route.entry_port));
}

// The port 0 stands for one that is no single number, such as a range.
static std::set<uint16_t> exposed_tcp_ports(const ContainerConfig& config) {
  std::set<uint16_t> ports;
  for (const auto& [text, unused] : config.exposed_ports) {
    if (text.contains('/') && !text.ends_with("/tcp")) continue;
    const int64_t port = parse_int(text.substr(0, text.find('/'))).value_or(0);
    ports.insert(port > 0 && port <= UINT16_MAX ? static_cast<uint16_t>(port) : 0);
  }
  return ports;
}

uint16_t only_exposed_port(const ContainerConfig& config) {
  const std::set<uint16_t> ports = exposed_tcp_ports(config);
  return ports.size() == 1 ? *ports.begin() : 0;
}

uint16_t lowest_exposed_port(const ContainerConfig& config) {
  const std::set<uint16_t> ports = exposed_tcp_ports(config);
  return ports.empty() ? 0 : *ports.begin();
}

}  // namespace panal
