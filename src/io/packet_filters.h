// The filters that keep clients away from a swarm's tasks and ports. They stay in the kernel when the daemon
// exits, and a call that changes nothing is cheap. sys/network implements it.
#pragma once
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "base/result.h"
#include "base/task.h"

namespace panal {

// The HTTP ingress proxies on an overlay network.
struct OverlayProxies {
  std::set<std::string> local_interface_prefixes;  // Of their ports on the overlay's bridge.
  std::set<std::string> remote_macs;
};

using HostPortSet = std::set<std::pair<std::string, uint16_t>>;  // Protocols and ports.

class PacketFilters {
 public:
  virtual ~PacketFilters() = default;
  // Makes the overlay in the namespace `sandbox` forward only the frames from and to `proxies`.
  virtual Task<Result<>> isolate_overlay(std::string sandbox, OverlayProxies proxies) = 0;
  // Admits only the host and its containers to `ports`, which replace the owner's earlier ones. Established
  // connections continue.
  enum class PortOwner { kMesh, kProxy };
  virtual Task<Result<>> set_local_ports(PortOwner owner, HostPortSet ports) = 0;
};

}  // namespace panal
