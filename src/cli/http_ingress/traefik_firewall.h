// Finds the rules of the host's firewall that apply to Traefik, and would not apply to the proxy. This code
// does no I/O.
#pragma once
#include <span>

#include "cli/http_ingress/traefik_workloads.h"

namespace panal::cli {

struct FirewallListing {
  std::string iptables;  // the output of iptables-save and ip6tables-save
  std::string nftables;  // that of `nft list ruleset`
};

// Returns the rules that name one of Traefik's bridges, or a range with its address and without the proxy's.
// It skips the rules that an engine manages.
std::vector<std::string> find_traefik_rules(const FirewallListing& listing,
                                            std::span<const TraefikBridge> bridges,
                                            std::span<const std::string> proxy_gateways);

}  // namespace panal::cli
