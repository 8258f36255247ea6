#include "cli/http_ingress/traefik_firewall.h"

#include <doctest/doctest.h>

namespace panal::cli {

static std::vector<std::string> rules_for_traefik(const FirewallListing& listing) {
  const std::vector<TraefikBridge> bridges = {{.interface = "br-1", .addresses = {"172.18.0.2", "fd01::2"}}};
  return find_traefik_rules(listing, bridges, std::vector<std::string>{"172.19.0.1", "fd02::1"});
}

TEST_CASE("traefik firewall: a rule counts if it applies to Traefik and not to the proxy") {
  const auto is_found = [](const std::string& rule) {
    return !rules_for_traefik({.iptables = "*filter\n:DOCKER-USER - [0:0]\n" + rule + "\nCOMMIT\n"}).empty();
  };
  for (const std::string rule :
       {"-A DOCKER-USER -d 172.18.0.2/32 -p tcp -m multiport --dports 80,443 -j ACCEPT",
        "-A ufw-user-forward -d 172.18.0.0/16 -j ACCEPT", "-A DOCKER-USER ! -s 10.0.0.0/8 -o br-1 -j DROP",
        "-A PREROUTING -j DNAT --to-destination 172.18.0.2:443", "-A FORWARD -d fd01::/64 -j DROP",
        "-A PREROUTING -j DNAT --to-destination [fd01::2]:443"})
    CHECK_MESSAGE(is_found(rule), rule);
  for (const std::string rule :
       {"-A DOCKER-USER -d 172.16.0.0/12 -j DROP", "-A DOCKER-USER -d 172.18.0.20/32 -j ACCEPT",
        "-A DOCKER-USER -o br-12 -j DROP", "-A FORWARD -d fc00::/7 -j DROP",
        "-A PANAL-FORWARD -o br-1 -j ACCEPT", "-A DOCKER -d 172.18.0.2/32 -j ACCEPT",
        "-A POSTROUTING -s 172.18.0.0/16 -j MASQUERADE", "-A FORWARD_ZONES -i br-1 -g FWD_docker", "-A ", ""})
    CHECK_MESSAGE(!is_found(rule), rule);
}

TEST_CASE("traefik firewall: nftables has further rules, and also lists those of iptables") {
  const std::string rule = "-A DOCKER-USER -d 172.18.0.2/32 -j ACCEPT";
  const FirewallListing listing{.iptables = "*filter\n" + rule, .nftables = R"(table ip filter {
	chain DOCKER-USER {
		ip daddr 172.18.0.2 accept
	}
}
table inet engine {
	chain ports {
		tcp dport 80 dnat ip to 172.18.0.2:80
	}
}
table inet guard {
	set web {
		elements = { 172.18.0.2, 172.18.0.3 }
	}
	chain forward {
		oifname "br-1" drop
	}
})"};
  CHECK(rules_for_traefik(listing) ==
        std::vector<std::string>{rule, "guard web: elements = { 172.18.0.2, 172.18.0.3 }",
                                 "guard forward: oifname \"br-1\" drop"});
}

}  // namespace panal::cli
