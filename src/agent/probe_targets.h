// Chooses which nodes this node probes and how, from its tables. In a small swarm it probes all nodes, even
// without traffic. In a large one it probes those that it sends traffic to, and the serving nodes if they are
// few, so that the number of probes does not grow with the square of the swarm. This code does no I/O.
#pragma once
#include "agent/node_tables.h"
#include "io/path_prober.h"
#include "network/neighbor_monitor.h"
#include "network/probe_packet.h"

namespace panal {

// A node probes at most this many others while it sends them no traffic.
constexpr size_t kMaxIdleTargets = 32;
// How often it does so, for the serving nodes of a small swarm and for all other idle targets.
constexpr Duration kServingProbeInterval = 1s, kIdleProbeInterval = 3s;

struct ProbeTarget {
  std::string data_address;
  ProbePacket packet;       // Without a tag and an announcement.
  bool is_serving = false;  // The node has a serving endpoint.
};

struct ProbeTargets {
  ProbePlan plan;
  // These three are by node ID.
  std::map<std::string, ProbeTarget> nodes;
  std::map<std::string, NeighborMonitor::Policy> policies;
  std::set<std::string> idle_targets;  // The nodes that are probed without traffic.
  // The node IDs by the addresses on the VXLAN devices, and by data address.
  std::map<Ip4, std::string> by_probe_address;
  std::map<std::string, std::string> by_data_address;
};

// `idle_trust` applies to the nodes that are probed without traffic.
ProbeTargets choose_probe_targets(const NodeTables& tables, NeighborMonitor::Trust idle_trust);

}  // namespace panal
