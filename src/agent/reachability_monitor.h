// Probes this node's data paths and acts on the results: unreachable nodes get no new connections, long
// before the leader reschedules their tasks, and packets stay within the MTU of each path. It is the only
// writer of those fields in NodeTables. Once started, it runs until the daemon exits.
#pragma once
#include "agent/cluster_networks.h"
#include "agent/path_reporter.h"

namespace panal {

class Tunnel;

class ReachabilityMonitor {
 public:
  ReachabilityMonitor(Loop& loop, KernelNetwork& kernel, PathProber& prober, NodeTables& tables,
                      ClusterNetworks& networks);

  // Starts probing if it is not running yet, and makes the next tables wait for the first results. Call it
  // whenever the agent starts.
  void start();
  // Both are null while the node has no tunnel.
  void set_tunnel(Tunnel* tunnel, TunnelPaths* paths);
  // Stops responding to probes, and waits until the other nodes have noticed. The local tasks keep serving
  // meanwhile, so that no connection reaches a stopped task when this node leaves the swarm.
  Task<void> withdraw();
  // Removes the kernel state for probes. Call it after the tables were cleared.
  Task<void> leave();

  // Returns null until the node has tables. The report is at most a few seconds old.
  const PathReport* report() const { return report_ ? &*report_ : nullptr; }

 private:
  Task<void> run();
  Task<void> poll();
  Task<void> wait_for_responses();
  Task<void> wait_for_next_round();
  Task<void> before_routing();
  void update_targets(NeighborMonitor::Trust idle_trust);
  bool update_unreachable_nodes();
  Task<void> update_mtus();
  Task<void> update_tunnel_routes();
  void log_changes();
  bool any_has_serving_endpoint(const std::set<std::string>& nodes) const;
  TunnelPaths* active_tunnel() const;

  Loop& loop_;
  PathProber& prober_;
  NodeTables& tables_;
  ClusterNetworks& networks_;
  Tunnel* tunnel_ = nullptr;
  TunnelPaths* tunnel_paths_ = nullptr;
  ProbeRounds rounds_;
  PathReporter reporter_;
  std::optional<PathReport> report_;

  uint64_t targets_version_ = 0;  // The version of the tables that the targets reflect.
  // Set from start() until the first tables may be routed. Until then, the kernel's routes stay as they are.
  bool awaits_first_results_ = true;
  MonoTime first_tables_at_, next_poll_at_;
  uint64_t configured_version_ = 0;        // The targets_version_ for which the prober was last configured.
  std::optional<MonoTime> failing_since_;  // Set while the prober cannot be configured.
  std::set<std::string> logged_silent_;
  std::map<std::string, int> tunnel_mtus_;  // The MTUs of the tunnel's routes, by address.
  Scope scope_;
};

}  // namespace panal
