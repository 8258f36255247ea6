// Keeps the MTUs of containers on overlay networks and in the routing mesh within what the node's device and
// its paths carry. It makes no system calls in a swarm whose paths carry full Ethernet frames. Updates are
// serialized and each reads the newest tables, so a stale update is never applied last.
#pragma once
#include "agent/node_tables.h"
#include "engine/networks/networks.h"
#include "io/async_mutex.h"
#include "io/interface_mtus.h"

namespace panal {

class ContainerMtus {
 public:
  ContainerMtus(Loop& loop, Networks& networks, InterfaceMtus& kernel, const NodeTables& tables)
      : loop_(loop), networks_(networks), kernel_(kernel), tables_(tables) {}

  // Updates all containers. It does nothing until the paths have been measured, so that containers keep the
  // limits of an earlier daemon. This function and apply() only log a failure, because a container may have
  // changed its own interfaces.
  Task<void> apply_all();
  // For a container that is starting.
  Task<void> apply(std::string container_id);

 private:
  // The MTUs for the interfaces on one network.
  struct Plan {
    int link_mtu = 0, route_mtu = 0;  // As in InterfaceMtu.
    bool is_default = false;          // A new interface already has these values.
  };
  std::optional<Plan> make_plan(const NetworkTable& table) const;
  InterfaceMtu interface_of(const NetworkMember& member, const Plan& plan) const;
  Task<void> set(std::vector<InterfaceMtu> interfaces);

  Loop& loop_;
  Networks& networks_;
  InterfaceMtus& kernel_;
  const NodeTables& tables_;
  std::set<std::string> default_networks_;  // The networks in which all containers have the default values.
  AsyncMutex mutex_;
};

}  // namespace panal
