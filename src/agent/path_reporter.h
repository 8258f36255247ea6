// Builds this node's PathReport from the results of its probes and, with WireGuard, from the tunnel's choice
// of paths. It also notices when the tunnel has moved a path. The cost grows with the number of probed nodes,
// not with the swarm.
#pragma once
#include "agent/probe_rounds.h"
#include "model/path_report.h"

namespace panal {

class KernelNetwork;
class TunnelPaths;

// Sets `is_down` and `is_heard` of the path to a silent node. The path is neither up nor down until that
// node's own probes have had time to arrive.
void judge_silent_path(const NeighborMonitor::Status& status, MonoTime now, NodePath& path);

class PathReporter {
 public:
  PathReporter(KernelNetwork& kernel, const NodeTables& tables, const ProbeRounds& rounds)
      : kernel_(kernel), tables_(tables), rounds_(rounds) {}

  // Returns the nodes whose packets take another way through the tunnel than at the last call. The caller
  // restarts their probing and their MTU search.
  std::vector<std::string> find_moved_paths(const TunnelPaths& tunnel);
  // `tunnel` is null on the plain transport.
  PathReport make_report(const DataDevice& device, const TunnelPaths* tunnel, MonoTime now);

 private:
  std::vector<std::string> choose_nodes() const;
  NodePath make_path(const std::string& node_id, const TunnelPaths* tunnel, MonoTime now) const;
  const std::string& nat_address();

  KernelNetwork& kernel_;
  const NodeTables& tables_;
  const ProbeRounds& rounds_;
  std::map<std::string, std::string> tunnel_hops_;  // The relay or the endpoint, by node ID.
  std::string observed_address_;                    // The input from which nat_address_ was derived.
  std::string nat_address_;
};

// Decides which heartbeats of one session carry the report. It sends a change with the next one, but
// round-trip times only now and then, because they change with every probe.
class PathReportSender {
 public:
  // Returns the report if the next message should carry it. `report` may be null. The leader raises
  // `heartbeat_factor` in a large swarm, which makes the reports of round-trip times less frequent.
  std::optional<PathReport> take(const PathReport* report, uint32_t heartbeat_factor, MonoTime now);

 private:
  std::optional<PathReport> sent_;  // Without round-trip times.
  MonoTime sent_at_;
};

}  // namespace panal
