#include "swarm/http_ingress/upstreams.h"

#include "network/ipv4.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/http_ingress/values.h"

namespace panal {

bool is_loopback_host(const std::string& host) {
  return host == "localhost" || (is_address_host(host) && host.starts_with("127."));
}

bool is_upstream_address(const std::string& address) {
  static constexpr Cidr kReserved[] = {
      {0, 8}, {127U << 24, 8}, {169U << 24 | 254U << 16, 16}, {224U << 24, 3}};
  const std::optional<Ip4> ip = parse_ip4(address);
  return ip &&
         std::ranges::none_of(kReserved, [value = *ip](const Cidr& range) { return range.contains(value); });
}

Result<std::string> parse_upstream_host(std::string_view text) {
  const auto invalid = [text](const std::string& reason) {
    return fail(Code::kInvalid, "invalid server " + quote_label_text(text) + ": " + reason);
  };
  if (text.starts_with('[') || (std::ranges::count(text, ':') > 1 && !text.contains('/')))
    return invalid("the proxy connects only over IPv4");
  TRY(std::string host, parse_route_host(text));
  if (host.starts_with('*')) return invalid("it cannot be a wildcard");
  if (is_loopback_host(host))
    return invalid(std::string("the proxy has a loopback interface of its own, so use ") + kHostGatewayName);
  if (host.find_first_not_of("0123456789.") == std::string::npos && !is_upstream_address(host))
    return invalid("use a unicast address that is not link-local");
  return host;
}

std::string tls_server_name_of(const std::string& host, RouteProtocol protocol) {
  const bool uses_tls = protocol != RouteProtocol::kHttp1 && protocol != RouteProtocol::kH2c;
  return uses_tls && !is_address_host(host) ? host : "";
}

void check_external_route(const RouteSource& source, HttpRoute& route) {
  if (!route.error.empty() || !is_external(route)) return;
  // Any of Traefik's labels can change a router, whereas each of Panal's stands alone.
  if (is_http_route_label(route.label) ? is_http_route_label(source.image_label)
                                       : !source.image_label.empty())
    route.error =
        "the label " + quote_label_text(source.image_label) +
        " may come from the image, which must not route to the host or the LAN: use an image without it";
  else if (route.network_id == kHostRouteNetwork &&
           (route.port == 80 || route.port == 443 || (route.port != 0 && route.port == route.entry_port)))
    route.error = "the proxy itself has port " + std::to_string(route.port) +
                  " of the host: name the application's port in the label";
}

}  // namespace panal
