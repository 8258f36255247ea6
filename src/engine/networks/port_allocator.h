// Owns the host ports of this node's published ports, for containers and for the routing mesh. No two of them
// get the same port on overlapping addresses, and each reserved port is also bound in the kernel, so that
// host processes cannot take it.
#pragma once
#include <tuple>

#include "engine/networks/hooks.h"
#include "engine/networks/mesh_ports.h"
#include "engine/networks/network_registry.h"
#include "engine/networks/port_plan.h"
#include "io/entropy.h"
#include "io/kernel_network.h"

namespace panal {

class PortAllocator {
 public:
  PortAllocator(Entropy& entropy, KernelNetwork& kernel, const NetworkRegistry& registry,
                const NetworkHooks& hooks)
      : entropy_(entropy), kernel_(kernel), registry_(registry), hooks_(hooks) {}

  PortTarget target_of(const Container& container) const;
  // Reserves all of the requested host ports or none, and chooses the dynamic ones. The caller then publishes
  // them through KernelNetwork. The result has no routed ports; see plan_ports().
  Result<std::vector<PublishedPort>> reserve(const Container& container, const PortTarget& target,
                                             const std::vector<PortRequest>& requests);
  // Removes the NAT rules of the ports and releases them.
  Task<void> unpublish(std::vector<PublishedPort> ports);
  // Reserves the ports of a running container at daemon startup.
  void adopt(const std::vector<PublishedPort>& ports);
  MeshPorts& mesh_ports() { return mesh_ports_; }

 private:
  Result<std::vector<PublishedPort>> allocate(const PortRequest& request, const PortTarget& target,
                                              const std::set<MeshPorts::Key>& static_ports);
  Result<> choose_host_port(const PortRequest& request, std::vector<PublishedPort>& bindings,
                            const std::set<MeshPorts::Key>& static_ports);
  Result<> acquire_all(std::vector<PublishedPort>& bindings, uint16_t host_port);
  Result<> acquire(const PublishedPort& port);
  void release(const PublishedPort& port);
  std::string fallback_ip(const PublishedPort& port) const;
  bool is_reserved(const PublishedPort& port) const;
  MeshPorts::Deps mesh_port_deps();

  Entropy& entropy_;
  KernelNetwork& kernel_;
  const NetworkRegistry& registry_;
  const NetworkHooks& hooks_;
  std::set<std::tuple<std::string, uint16_t, std::string>> reserved_;  // Protocol, port and host IP.
  MeshPorts mesh_ports_{mesh_port_deps()};
};

}  // namespace panal
