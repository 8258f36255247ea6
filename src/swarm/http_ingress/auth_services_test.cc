#include "swarm/http_ingress/auth_services.h"

#include <doctest/doctest.h>

#include <array>

#include "swarm/http_ingress/routes.h"

namespace panal {

TEST_CASE("traefik options: forward authentication verifies a certificate unless insecureSkipVerify is set") {
  const auto route_with = [](const std::string& address, const std::string& option = "trustforwardheader") {
    const RouteSource source{.id = "app",
                             .name = "app",
                             .labels = {{"traefik.enable", "true"},
                                        {"traefik.http.routers.r.rule", "Host(`a.org`)"},
                                        {"traefik.http.routers.r.middlewares", "m@file"}},
                             .networks = {{"n1", "front"}}};
    const IngressSettings settings{.traefik_labels = true,
                                   .traefik_options = {{"entrypoints.web.address", ":80"},
                                                       {"http.middlewares.m.forwardauth.address", address},
                                                       {"http.middlewares.m.forwardauth." + option, "true"}}};
    return resolve_routes(std::array{source}, settings).at(0);
  };
  const HttpRoute verified = auth_backends(std::array{route_with("https://sso.lan:9091")}).at(0);
  CHECK((verified.protocol == RouteProtocol::kVerifiedHttps && verified.tls_server_name == "sso.lan"));
  const HttpRoute skipped = route_with("https://192.0.2.5", "tls.insecureskipverify");
  CHECK(auth_backends(std::array{skipped}).at(0).protocol == RouteProtocol::kHttps);
  CHECK(route_with("https://192.0.2.5").error.contains("cannot be verified"));
  CHECK(route_with("https://sso.lan:9091", "tls.ca").error.contains("trusted CAs of each node"));
  CHECK(!route_with("https://sso.lan:9091", "tls.cert").error.empty());
}

}  // namespace panal
