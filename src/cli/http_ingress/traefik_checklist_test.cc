#include "cli/http_ingress/traefik_checklist.h"

#include <doctest/doctest.h>

namespace panal::cli {

static TraefikDeployment traefik_on_bridge() {
  return {.bridges = {{.interface = "br-1", .gateways = {"172.18.0.1"}, .addresses = {"172.18.0.2"}}}};
}

TEST_CASE("traefik checklist: an allowlist differs if it has only one of the two gateways") {
  const std::vector<std::string> gateways = {"172.19.0.1", "fd02::1"};
  TraefikDeployment traefik = traefik_on_bridge();
  const auto differs = [&](std::vector<std::string> subnets) {
    return !compare_local_clients(traefik, gateways, std::vector<std::vector<std::string>>{subnets}).empty();
  };
  CHECK(differs({"172.18.0.0/16", "192.168.1.0/24"}));
  CHECK(differs({"172.18.0.1/32"}));
  CHECK(differs({"172.19.0.0/16"}));
  CHECK(!differs({"172.16.0.0/12"}));
  CHECK(!differs({"172.18.0.0/16", "172.19.0.0/16"}));
  CHECK(!differs({"172.18.0.5/32", "127.0.0.1/32"}));
  traefik = {.is_on_host_network = true};
  CHECK(differs({"127.0.0.1/32"}));
  CHECK(!differs({"192.168.1.0/24"}));
}

TEST_CASE("traefik checklist: an item is a difference only if one was found") {
  IngressSettings settings;
  IngressReport preview;
  preview.proxy_gateways = {"172.19.0.1"};
  Result<FirewallListing> firewall = FirewallListing{};
  const auto differences = [&] {
    std::string topics;
    for (const ChecklistItem& item : make_checklist(traefik_on_bridge(), settings, preview, firewall))
      if (!item.loss.empty()) topics += item.topic;
    return topics;
  };
  CHECK(differences() == "");
  SUBCASE("a tunnel on the host is a trusted proxy") {
    settings.trusted_ranges = {"172.18.0.0/16"};
    CHECK(differences() == "Allowlists");
  }
  SUBCASE("the host no longer reaches localhost over IPv4") {
    preview.routes = {{.peer_lists = {{"172.16.0.0/12"}}}};
    CHECK(differences() == "");
    preview.proxy_gateways.emplace_back("fd02::1");
    CHECK(differences() == "Allowlists");
    preview.routes = {{.peer_lists = {{"172.16.0.0/12", "fc00::/7"}, {"192.168.0.0/16"}}}};
    CHECK(differences() == "");
  }
  SUBCASE("a rule for Traefik") {
    firewall->iptables = "-A DOCKER-USER -o br-1 -j ACCEPT";
    CHECK(differences() == "Firewall");
  }
  SUBCASE("what is unknown is named") {
    preview = {};
    const auto items = make_checklist(traefik_on_bridge(), settings, preview, fail(Code::kForbidden, "why"));
    CHECK(items.at(0).text.contains("send a site's name"));
    CHECK(items.at(1).text.contains("none was compared"));
    CHECK(items.at(2).text.contains("not read, because why"));
  }
}

}  // namespace panal::cli
