// Chooses the subnets and gateways of a new network. It validates those that the user gave, and otherwise
// takes the first subnet of the daemon's address pools that overlaps no other network and no host route.
#pragma once
#include "engine/networks/network_registry.h"
#include "io/entropy.h"
#include "io/kernel_network.h"
#include "network/subnet.h"

namespace panal {

class SubnetAllocator {
 public:
  SubnetAllocator(Entropy& entropy, KernelNetwork& kernel, const NetworkRegistry& registry,
                  std::vector<SubnetPool> pools)
      : entropy_(entropy), kernel_(kernel), registry_(registry), pools_(std::move(pools)) {}

  // Completes `network.pools`, so that each enabled IP version has a subnet.
  Result<> choose_subnets(Network& network) const;
  // Fills in the subnet and the gateway of one pool, unless it has them.
  Result<IpamPool> choose_subnet(IpamPool pool, bool ipv6, bool needs_gateway = true) const;
  bool overlaps_host_route(const IpSubnet& subnet) const;
  // Returns the IPv4 subnets that the host routes to, except those of this engine's networks.
  std::vector<std::string> external_routes() const;

 private:
  std::vector<IpSubnet> subnets_in_use() const;
  std::vector<IpSubnet> host_routes() const;
  std::vector<IpSubnet> without_own_bridges(std::vector<IpSubnet> subnets) const;

  Entropy& entropy_;
  KernelNetwork& kernel_;
  const NetworkRegistry& registry_;
  const std::vector<SubnetPool> pools_;
};

}  // namespace panal
