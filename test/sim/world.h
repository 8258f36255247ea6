// SimWorld runs a whole cluster in one thread. Each node is a machine with a clock, a disk and containers.
// While it is up, it runs a process with the production SwarmNode on simulated I/O, and a crash loses
// whatever that process had not written. The world records the trace and the first violation; checkers and
// faults are separate.
#pragma once
#include <functional>
#include <set>

#include "manager/raft_timing.h"
#include "node/swarm_node.h"
#include "sim/alerts/receiver.h"
#include "sim/disk.h"
#include "sim/external_ca.h"
#include "sim/lan.h"
#include "sim/machine.h"
#include "sim/network.h"
#include "sim/policies/demand.h"
#include "sim/policies/registry.h"
#include "sim/recorded_log.h"
#include "sim/tunnel.h"

namespace panal::sim {

class AlertDaemon;

// Replaces the fake containers of a process, and adds the volume driver. Only the volume simulator has one.
class ProcessAddon {
 public:
  virtual ~ProcessAddon() = default;
  virtual Executor& executor() = 0;
  virtual NodeVolumes* volumes() = 0;
  // Makes every further call fail, because the process has crashed.
  virtual void die() = 0;
};

struct Process {
  Process(class SimWorld& world, struct SimNode& node);
  ~Process();

  SimLoop loop;
  SimEntropy entropy;
  SimCrypto crypto;
  SimTransport transport;
  SimHostNetwork host_network;
  SimTunnel tunnel;
  FakeExecutor executor;
  SimExternalCaClient http;
  std::unique_ptr<ProcessAddon> addon;
  std::weak_ptr<RecordedLog> log;  // Expired unless the node is a manager.
  const Vault* vault = nullptr;    // Owned by `swarm`.
  raft::Core* core = nullptr;      // Valid only while the node is a manager.
  SwarmNode swarm;
  std::unique_ptr<AlertDaemon> alerts;  // Null unless the shape has alerts.
  Scope scope;                          // Runs users' requests and the alerts.
  bool dying = false;
};

struct SimNode {
  int index = 0;
  Duration wall_offset{};
  std::shared_ptr<SimFiles> files;
  bool loses_power = false;  // Whether a frozen disk means a power loss.
  std::unique_ptr<Machine> machine;
  std::unique_ptr<Process> process;  // Null while the node is down.
  int boots = 0;
  MonoTime booted{};
  // The node's membership when its last process ended.
  struct Membership {
    std::string node_id;
    uint64_t raft_id = 0;
    NodeRole role = NodeRole::kWorker;
  } last;

  const std::string& node_id() const { return process ? process->swarm.node_id() : last.node_id; }
  uint64_t raft_id() const { return process ? process->swarm.membership().raft_id : last.raft_id; }
  NodeRole role() const { return process ? process->swarm.membership().role : last.role; }
  bool is_member() const { return !node_id().empty(); }
  bool is_joining() const { return process && process->swarm.state().phase == membership::Phase::kJoining; }
  ManagerPtr manager() const { return process ? process->swarm.manager() : nullptr; }
};

struct ClusterShape {
  int managers = 3, workers = 2, spares = 0;  // Spares are machines that may join later.
  raft::Retention retention{};
  size_t heartbeat_scale_nodes = 200;  // See Manager::Deps.
  bool joins_by_name = false;
  Duration certificate_validity = 3650 * 24h;       // Clock steps add up to weeks.
  TransportKind transport = TransportKind::kPlain;  // At the start.
  bool switches_transport = false;
  std::optional<RaftTimeouts> raft_timeouts = {};  // Replaces those for a local network.
  bool has_alerts = false;                         // The nodes also report their facts.
};

class SimWorld {
 public:
  SimWorld(uint64_t seed, ClusterShape shape, bool verbose);
  ~SimWorld();

  const uint64_t seed;
  const ClusterShape shape;
  Timeline timeline;
  Duration world_offset{};
  SimLoop loop;  // Runs packet deliveries, faults and container exits.
  Random random;
  SimNetwork network;
  SimLan lan;
  SimExternalCa external_ca;
  Registry registry;
  Demand demand;
  AlertReceiver receiver;
  std::vector<std::unique_ptr<SimNode>> nodes;

  // Initializes a swarm on one node and joins the others. Returns false on failure.
  bool bootstrap();
  void run_for(Duration d);
  // Runs until `done`, which is polled every 100 ms. Returns false if `limit` passes first.
  bool run_until(const std::function<bool()>& done, Duration limit);

  enum class Crash { kProcess, kMachine };
  int installs = 0;                     // Snapshots installed by lagging managers.
  bool manager_clocks_accurate = true;  // False once any has been wrong.
  WallTime true_time() const { return loop.wall_now(); }
  int snapshot_starts = 0;  // Managers that started from their own snapshot.
  void crash(int node, Crash kind);
  // Shuts the daemon down gracefully, as on SIGTERM.
  void stop(int node);
  // Like stop(), but first extends the leases of cluster volumes. It calls `on_stopped` as the process exits.
  void stop_for_restart(int node, std::function<void()> on_stopped);
  // Crashes the node after that many more disk calls.
  void crash_after(int node, Crash kind, uint64_t disk_calls);
  void restart(int node);
  // Gives the machine another IP address, or none, whether it is on or off.
  void set_ip(int node, std::string ip);
  // Applies to the running managers and to all later ones.
  void set_raft_timeouts(RaftTimeouts timeouts);
  const std::optional<RaftTimeouts>& raft_timeouts() const { return raft_timeouts_; }
  // Like `docker swarm join` and `docker swarm leave`.
  void join(SimNode& manager_node, SimNode& node, NodeRole role, bool must_succeed = false);
  void leave(SimNode& node, bool force);
  bool is_up(int node) const { return nodes[static_cast<size_t>(node)]->process != nullptr; }
  // Returns the leader with the highest term, or null.
  SimNode* leader();
  SimNode& node(int index) { return *nodes[static_cast<size_t>(index)]; }

  void note(const std::string& text);
  // Describes each node in one line, for the report of a failed run.
  std::string describe() const;
  // The first violation stops the run.
  void violate(const std::string& what);
  const std::string& violation() const { return violation_; }
  uint64_t trace_hash() const { return hash_; }
  const std::deque<std::string>& trace() const { return trace_; }
  double seconds() const { return static_cast<double>(timeline.now.time_since_epoch().count()) / 1e9; }

  // Called after each event of a process.
  std::function<void(SimNode&)> on_event;
  // Called when a member's process has resumed its membership or is locked.
  std::function<void(SimNode&)> on_resumed;
  // Called when a node is about to join through this manager.
  std::function<void(SimNode& manager)> on_join;
  // Called for each new process, whose members before `addon` exist.
  std::function<std::unique_ptr<ProcessAddon>(SimNode&, Process&)> make_addon;

 private:
  friend struct Process;
  void start_process(SimNode& node);
  void destroy_process(SimNode& node, SimTransport::CrashKind kind);
  void resume(SimNode* node);
  Task<void> prepare_restart(SimNode* node, std::function<void()> on_stopped);
  Task<void> init_swarm(SimNode* node);
  Task<void> run_join(SimNode* node, JoinOptions options, bool must_succeed);
  Task<void> run_leave(SimNode* node, bool force);
  bool have_all_joined();
  void mix(uint64_t value);
  void crash_frozen_nodes();

  bool verbose_;
  std::optional<RaftTimeouts> raft_timeouts_;
  int joined_ = 0;
  bool initialized_ = false;
  uint64_t hash_ = 1469598103934665603ull;
  std::deque<std::string> trace_;
  std::string violation_;
};

}  // namespace panal::sim
