// Keeps the predefined network "bridge" in line with the daemon's settings, and gives its interface the
// alternative name docker0.
#pragma once
#include "engine/networks/options.h"
#include "engine/networks/subnet_allocator.h"

namespace panal {

constexpr const char* kDocker0Interface = "docker0";

class DefaultBridge {
 public:
  DefaultBridge(KernelNetwork& kernel, NetworkRegistry& registry, const SubnetAllocator& subnets,
                const NetworksOptions& options)
      : kernel_(kernel), registry_(registry), subnets_(subnets), options_(options) {}

  // Updates the interface name, options and subnets in `network`, which the caller then stores. If a subnet
  // changes, it removes the old interface and erases the network from the registry, so the caller must put it
  // back. Subnets do not change while containers are running.
  Task<Result<>> reconcile(Network& network, bool has_running_containers);
  // Gives the default bridge the alternative name docker0. It removes that name instead if the default bridge
  // is disabled, or if a network's own bridge is called docker0.
  void update_docker0_alias();

 private:
  Result<IpamPool> desired_ipv4_pool(const Network& network) const;

  KernelNetwork& kernel_;
  NetworkRegistry& registry_;
  const SubnetAllocator& subnets_;
  const NetworksOptions& options_;
};

}  // namespace panal
