// Manages the host's interface of each local network: a bridge, or the parent interface of a macvlan or
// ipvlan network. Network::bridge names either. An interface that existed before its network is used as it
// is and never deleted.
#pragma once
#include "engine/networks/network_registry.h"
#include "engine/networks/options.h"
#include "io/kernel_network.h"

namespace panal {

class HostInterfaces {
 public:
  HostInterfaces(KernelNetwork& kernel, const NetworkRegistry& registry, const NetworkDefaults& defaults)
      : kernel_(kernel), registry_(registry), defaults_(defaults) {}

  // Validates the driver options of a new network and chooses its interface. A network on an existing bridge
  // adopts the bridge's addresses.
  Result<> choose(Network& network) const;
  // Creates the interface unless it exists. It does nothing for drivers without one.
  Task<Result<>> ensure(const Network& network);
  // Erase the network from the registry first: a parent interface is kept while any network uses it.
  Task<Result<>> remove(const Network& network);

 private:
  Result<> choose_parent(Network& network) const;
  Task<Result<>> ensure_bridge(const Network& network);

  KernelNetwork& kernel_;
  const NetworkRegistry& registry_;
  const NetworkDefaults& defaults_;
};

}  // namespace panal
