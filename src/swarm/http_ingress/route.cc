#include "swarm/http_ingress/route.h"

#include <algorithm>

#include "base/text.h"
#include "model/container.h"

namespace panal {

bool is_protected(const HttpRoute& route) {
  const auto restricts = [](const Middleware& step) {
    return std::holds_alternative<middleware::AllowList>(step) ||
           std::holds_alternative<middleware::BasicAuth>(step);
  };
  return !route.error.empty() || std::ranges::any_of(route.middlewares, restricts);
}

std::string describe_match(const RouteMatch& match) {
  const bool is_whole_host = match.path == "/" && match.kind != PathMatch::kExact;
  return (match.host.empty() ? "*" : match.host) + (is_whole_host ? "" : match.path);
}

std::string describe_route(const HttpRoute& route) {
  if (route.matches.empty()) return route.label;
  std::vector<std::string> matches;
  matches.reserve(route.matches.size());
  for (const RouteMatch& match : route.matches) matches.push_back(describe_match(match));
  return join(matches, ", ");
}

uint16_t only_exposed_port(const ContainerConfig& config) {
  int64_t found = 0;
  for (const auto& [text, unused] : config.exposed_ports) {
    if (text.contains('/') && !text.ends_with("/tcp")) continue;
    const int64_t port = parse_int(text.substr(0, text.find('/'))).value_or(0);
    if (port <= 0 || port > UINT16_MAX || (found != 0 && found != port)) return 0;
    found = port;
  }
  return static_cast<uint16_t>(found);
}

}  // namespace panal
