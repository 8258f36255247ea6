#include "swarm/http_ingress/reserved_host.h"

#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr const char* kReservedPortLabel = "panal.web-ui.port";
static constexpr const char* kReservedThumbprintLabel = "panal.web-ui.thumbprint";
static constexpr const char* kPlaceholderSecret = "placeholder";

static std::string reserved_value(const std::map<std::string, std::string>& values, const char* key) {
  const auto found = values.find(key);
  return found == values.end() ? "" : found->second;
}

std::optional<RouteSource> reserved_host_source(const ObjectTable& objects) {
  const ReservedHost reserved = read_stored<ReservedHost>(objects).value_or(ReservedHost{});
  if (reserved.host.empty()) return std::nullopt;
  return RouteSource{.id = kWebUiSource,
                     .name = kWebUiSource,
                     .labels = {{kReservedHostLabel, reserved.host},
                                {kReservedPortLabel, std::to_string(reserved.port)},
                                {kReservedThumbprintLabel, reserved.acme_thumbprint}},
                     .secrets = {{kPlaceholderSecret, reserved.placeholder_pem}}};
}

std::string find_reserved_host(std::span<const RouteSource> sources) {
  const auto source = std::ranges::find(sources, kWebUiSource, &RouteSource::id);
  return source == sources.end() ? "" : reserved_value(source->labels, kReservedHostLabel);
}

std::vector<HttpRoute> reserved_host_routes(const RouteSource& source, const IngressSettings& settings) {
  const auto host = parse_route_host(reserved_value(source.labels, kReservedHostLabel));
  const auto port = parse_route_port(reserved_value(source.labels, kReservedPortLabel));
  if (!host || !port || !settings.acme.is_enabled() || settings.acme.uses_dns()) return {};
  HttpRoute route = new_route(source, kReservedHostLabel);
  route.matches = {{.host = *host}};
  route.serves_https = false;
  route.has_servers = false;
  route.middlewares = {middleware::RedirectToHttps{.port = *port}};
  return {std::move(route)};
}

ServedCertificate reserved_host_certificate(const RouteSource& source) {
  return {.host = reserved_value(source.labels, kReservedHostLabel),
          .pem = reserved_value(source.secrets, kPlaceholderSecret),
          .acme_thumbprint = reserved_value(source.labels, kReservedThumbprintLabel)};
}

bool covers_reserved_host(const std::string& name, const std::string& reserved) {
  return !reserved.empty() && (name == reserved || name == covering_wildcard(reserved));
}

std::string keep_off_reserved_host(HttpRoute& route, const std::string& reserved) {
  if (route.source_id == kWebUiSource) return "";
  const auto covers = [&reserved](const std::string& name) { return covers_reserved_host(name, reserved); };
  const size_t removed =
      std::erase_if(route.matches, [&covers](const RouteMatch& match) { return covers(match.host); }) +
      std::erase_if(route.wildcard_certificates, covers) +
      std::erase_if(route.pattern_certificates, [&covers](const auto& entry) { return covers(entry.first); });
  if (removed == 0) return "";

  std::string reason = reserved + " is the name of the web UI, so no route or wildcard may cover it";
  if (route.matches.empty()) {
    route.error = reason;
    route.has_servers = false;
  } else {
    route.warnings.push_back(reason);
  }
  return reason;
}

}  // namespace panal
