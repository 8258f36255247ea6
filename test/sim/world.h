// SimWorld: a whole cluster in one thread. Each node is a machine (clock, disk, containers, address) and,
// while it is up, a process on it: the production SwarmNode over simulated ports. A crash ends the process
// without notice; what it had not written is gone. The world records what happened and the first thing that
// must not happen; checkers and faults stand apart.
#pragma once
#include <functional>
#include <set>

#include "node/swarm_node.h"
#include "sim/disk.h"
#include "sim/external_ca.h"
#include "sim/machine.h"
#include "sim/network.h"
#include "sim/policies/demand.h"
#include "sim/policies/registry.h"
#include "sim/recorded_log.h"

namespace panal::sim {

struct Process {
  Process(class SimWorld& world, struct SimNode& node);

  SimLoop loop;
  SimEntropy entropy;
  SimCrypto crypto;
  SimTransport transport;
  FakeExecutor executor;
  SimExternalCaClient http;
  std::weak_ptr<RecordedLog> log;  // of the manager, as long as there is one
  const Vault* vault = nullptr;    // the node's
  SwarmNode swarm;
  Scope scope;  // users' requests at this node
  bool dying = false;
};

struct SimNode {
  int index = 0;
  std::string address;  // "10.1.0.1"
  Duration wall_offset{};
  std::shared_ptr<SimFiles> files;
  bool loses_power = false;  // when its disk stops
  std::unique_ptr<Machine> machine;
  std::unique_ptr<Process> process;  // null while it is down
  int boots = 0;
  MonoTime booted{};
  /// Its part in the swarm; while it is down, as the last process knew it.
  struct Membership {
    std::string node_id;
    uint64_t raft_id = 0;
    NodeRole role = NodeRole::kWorker;
  } last;

  const std::string& node_id() const { return process ? process->swarm.node_id() : last.node_id; }
  uint64_t raft_id() const { return process ? process->swarm.raft_id() : last.raft_id; }
  NodeRole role() const { return process ? process->swarm.role() : last.role; }
  bool is_member() const { return !node_id().empty(); }
  bool is_joining() const { return process && process->swarm.joining_state() == "pending"; }
  ManagerPtr manager() const { return process ? process->swarm.manager() : nullptr; }
};

struct ClusterShape {
  int managers = 3, workers = 2, spares = 0;  // spares: machines that may join later
  raft::Retention retention{};
  size_t heartbeat_scale_nodes = 200;          // up to so many, signs of life come at their usual pace
  Duration certificate_validity = 3650 * 24h;  // clocks step by weeks, all in all
};

class SimWorld {
 public:
  SimWorld(uint64_t seed, ClusterShape shape, bool verbose);
  ~SimWorld();

  const uint64_t seed;
  const ClusterShape shape;
  Timeline timeline;
  Duration world_offset{};
  SimLoop loop;  // the world's own events: packets, faults, ends of containers
  Random random;
  SimNetwork network;
  SimExternalCa external_ca;
  Registry registry;
  Demand demand;
  std::vector<std::unique_ptr<SimNode>> nodes;

  /// One node begins a swarm, the others join it; false when that does not succeed.
  bool bootstrap();
  void run_for(Duration d);
  /// Runs until `done` (looked at every 100 ms); false when `limit` passes first.
  bool run_until(const std::function<bool()>& done, Duration limit);

  enum class Crash { kProcess, kMachine };
  int installs = 0;                     // of snapshots, by managers that had fallen behind
  bool manager_clocks_accurate = true;  // so far
  WallTime true_time() const { return loop.wall_now(); }
  int snapshot_starts = 0;  // managers that began from a snapshot of their own
  void crash(int node, Crash kind);
  /// The daemon ends as it does on SIGTERM.
  void stop(int node);
  /// In the middle of what its disk does then.
  void crash_after(int node, Crash kind, uint64_t disk_calls);
  void restart(int node);
  /// `docker swarm join` on a machine that is no member, by way of a manager; `docker swarm leave`.
  void join(SimNode& manager_node, SimNode& node, NodeRole role, bool must_succeed = false);
  void leave(SimNode& node, bool force);
  bool is_up(int node) const { return nodes[static_cast<size_t>(node)]->process != nullptr; }
  /// The node that leads, if there is one now.
  SimNode* leader();
  SimNode& node(int index) { return *nodes[static_cast<size_t>(index)]; }

  void note(const std::string& text);
  /// Each node in a line, for the end of a failed run's trace.
  std::string describe() const;
  /// The first violation stops the run.
  void violate(const std::string& what);
  const std::string& violation() const { return violation_; }
  uint64_t trace_hash() const { return hash_; }
  const std::deque<std::string>& trace() const { return trace_; }
  double seconds() const { return static_cast<double>(timeline.now.time_since_epoch().count()) / 1e9; }

  /// After each event of a process: the node it happened on.
  std::function<void(SimNode&)> on_event;
  /// A member's process has begun: it has taken up its part, or is locked.
  std::function<void(SimNode&)> on_resumed;
  /// Somebody asks this manager to let another node in.
  std::function<void(SimNode& manager)> on_join;

 private:
  friend struct Process;
  void start_process(SimNode& node);
  void destroy_process(SimNode& node, SimTransport::CrashKind kind);
  Task<void> resume(SimNode* node);
  Task<void> init_swarm(SimNode* node);
  Task<void> run_join(SimNode* node, JoinOptions options, bool must_succeed);
  Task<void> run_leave(SimNode* node, bool force);
  bool have_all_joined();
  void mix(uint64_t value);
  void crash_frozen_nodes();

  bool verbose_;
  int joined_ = 0;
  bool initialized_ = false;
  uint64_t hash_ = 1469598103934665603ull;
  std::deque<std::string> trace_;
  std::string violation_;
};

}  // namespace panal::sim
