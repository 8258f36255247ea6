// Stops sending new connections to unreachable nodes, long before the leader reschedules their tasks. Only
// nodes that receive traffic from this one are probed, so the cost does not grow with the size of the
// cluster. Once started, it runs until the daemon exits.
#pragma once
#include "agent/cluster_networks.h"
#include "network/neighbor_monitor.h"

namespace panal {

class ReachabilityMonitor {
 public:
  ReachabilityMonitor(Loop& loop, KernelNetwork& kernel, NodeTables& tables, ClusterNetworks& networks)
      : loop_(loop), kernel_(kernel), tables_(tables), networks_(networks) {}

  // Does nothing if the monitor is already running.
  void start();
  // Stops responding to probes, and waits until the other nodes have noticed. The local tasks keep serving
  // meanwhile, so that no connection reaches a stopped task when this node leaves the swarm.
  Task<void> withdraw();

 private:
  struct Neighbor {
    std::string node_id;
    std::string data_address;
  };

  Task<void> run();
  void update_topology();
  Task<std::set<std::string>> find_active_neighbors();
  Task<void> update_unreachable_nodes();

  Loop& loop_;
  KernelNetwork& kernel_;
  NodeTables& tables_;
  ClusterNetworks& networks_;
  NeighborMonitor detector_;
  std::optional<uint64_t> topology_version_;   // The version of the tables that the next two reflect.
  std::map<std::string, Neighbor> neighbors_;  // All other nodes, by mesh address.
  std::set<std::string> serving_nodes_;        // The IDs of the nodes with a serving endpoint.
  Scope scope_;
};

}  // namespace panal
