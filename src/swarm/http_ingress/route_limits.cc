#include "swarm/http_ingress/route_limits.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/text.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/http_ingress/traefik_rule.h"

namespace panal {

// The proxy tries such matches one after the other.
static constexpr size_t kRoutesPerConditionalMatch = 20;

// Returns the size for requests or for responses, whichever is larger. A header replaces one of its name.
static size_t added_header_bytes(const HttpRoute& route) {
  using Sizes = std::map<std::string, size_t>;
  const auto add = [](Sizes& sizes, const std::map<std::string, std::string>& headers) {
    for (const auto& [name, value] : headers)
      sizes[lower(name)] = value.empty() ? 0 : name.size() + value.size();
  };
  const auto total = [](const Sizes& sizes) {
    size_t sum = 0;
    for (const auto& [name, size] : sizes) sum += size;
    return sum;
  };
  Sizes request;
  Sizes response;
  for (const Middleware& step : route.middlewares) {
    if (const auto* cors = std::get_if<middleware::Cors>(&step)) add(response, cors->response);
    if (const auto* headers = std::get_if<middleware::Headers>(&step)) {
      add(request, headers->request);
      add(response, headers->response);
      add(response, headers->https_response);
    }
  }
  return std::max(total(request), total(response));
}

void check_added_headers(HttpRoute& route) {
  const size_t bytes = added_header_bytes(route);
  if (!route.error.empty() || bytes <= kProxyRewriteBytes) return;
  if (bytes > kProxyBufferBytes)
    route.error =
        fmt::format("it adds {} bytes of headers, and the limit for all headers of a message is {} KiB",
                    bytes, kProxyBufferBytes >> 10);
  else
    route.warnings.push_back(
        fmt::format("it adds {} bytes of headers, and only {} KiB always fit; a message with more than {} "
                    "KiB in all gets a 500",
                    bytes, kProxyRewriteBytes >> 10, kProxyBufferBytes >> 10));
}

// A rule without a host applies to each host of the other routers, too, so it counts once for each of them.
static size_t count_traefik_routes(const TraefikLabels& labels) {
  size_t with_host = 0, without_host = 0;
  std::set<std::string> hosts;
  for (const auto& [name, options] : labels.routers) {
    const auto rule = options.find("rule");
    for (RouteMatch& match : parse_traefik_rule(rule == options.end() ? "" : rule->second).matches) {
      if (!match.conditions.empty()) with_host += kRoutesPerConditionalMatch - 1;
      ++(match.host.empty() ? without_host : with_host);
      if (!match.host.empty()) hosts.insert(std::move(match.host));
    }
  }
  return with_host + without_host * (hosts.size() + 1);
}

size_t count_routes(const std::map<std::string, std::string>& labels, const IngressSettings& settings,
                    TraefikProvider provider) {
  size_t count = 0;
  for (const auto& [key, value] : labels)
    if (is_http_route_label(key)) count += count_route_targets(value);
  if (is_traefik_enabled(labels, settings, provider))
    count += count_traefik_routes(group_traefik_labels(labels));
  return count;
}

Result<> check_route_limit(size_t count) {
  if (count <= kMaxRoutesPerSource) return {};
  return fail(Code::kInvalid,
              fmt::format("the routing labels have {} hosts and paths, and the limit for one service or "
                          "container is {}: use a wildcard host such as *.example.org",
                          count, kMaxRoutesPerSource));
}

Result<> check_swarm_route_limit(size_t count) {
  if (count <= kMaxRoutesPerSwarm) return {};
  return fail(Code::kInvalid,
              fmt::format("the routes of all services would have {} hosts and paths, and the limit for a "
                          "swarm is {}: remove routes, or use a wildcard host such as *.example.org",
                          count, kMaxRoutesPerSwarm));
}

}  // namespace panal
