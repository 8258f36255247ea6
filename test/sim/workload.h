// What users do to the cluster, and what happens to it: requests at random managers, and faults. Both stop on
// command.
#pragma once
#include "sim/checkers.h"

namespace panal::sim {

struct FaultPlan {
  bool crashes = false, partitions = false, packet_loss = false, clock_steps = false, clock_skew = false,
       stalls = false, slow_disks = false, disk_errors = false, task_failures = false;
  bool membership = false;  // nodes join, leave, are promoted, demoted and removed
  bool ca_rotation =
      false;              // the swarm's certificate authority changes, and the one outside is silent at times
  bool autolock = false;  // managers ask for the swarm's unlock key when they start, which changes
  bool stop_during_join = false;  // managers stop while others join
  bool manager_loss = false;      // a manager stays away until another one has its place
  Duration mean_interval = 4s;    // between faults, on average
  static FaultPlan draw(Random& random);
  /// Nothing that keeps a manager from answering.
  bool keeps_managers_available() const {
    return !crashes && !partitions && !stalls && !disk_errors && !slow_disks && !autolock &&
           !stop_during_join;
  }
  std::string text() const;
};

/// Services come, change and go, as api/cluster/services.cc writes them.
class Workload {
 public:
  Workload(SimWorld& world, RaftChecker& raft, const FaultPlan& plan);
  void begin();
  void stop() { running_ = false; }
  /// Once faults have stopped: makes every node active again. True when nothing is left to ask for.
  bool repair();
  /// Then: takes away the services whose tasks end by themselves, but for a timetable's. True when none is
  /// left.
  bool remove_unstable_services();
  int submitted = 0, acknowledged = 0, rejected = 0;

 private:
  void schedule_next();
  void send_random_request(SimNode& manager_node);
  std::optional<Command> create_service(SimNode& manager_node);
  std::optional<Command> change_service(SimNode& manager_node);
  std::optional<Command> change_node(SimNode& manager_node);
  std::optional<Command> create_network(SimNode& manager_node);
  std::optional<Command> change_members(SimNode& manager_node);
  std::optional<Command> rotate_ca(SimNode& manager_node);
  std::optional<Command> change_autolock(SimNode& manager_node);
  std::optional<Command> use_extensions(SimNode& manager_node);
  bool can_remove(const SimNode& leaver) const;
  void leave(SimNode& node, size_t managers);
  bool is_stranded(const SimNode& node, const SimNode& leader) const;
  std::optional<Change> remove_departed(const Node& node);
  void submit(SimNode& manager_node, Command command, std::string label);
  Task<void> run_request(SimNode* manager_node, Command command, std::string label);

  SimWorld& world_;
  RaftChecker& raft_;
  const FaultPlan plan_;
  Random random_;
  bool running_ = false, repairing_ = false;
  int names_ = 0;
  std::map<int, MonoTime> leave_requested_at_;  // by node
  std::set<int> forced_out_;
};

class Faults {
 public:
  Faults(SimWorld& world, FaultPlan plan);
  void begin();
  /// Whoever is lost stays lost, and no other fault begins: the swarm has its time to replace it.
  void stop_new_faults() { paused_ = plan_.manager_loss; }
  /// The manager that was kept away is back, and a lost one is replaced. Asked before heal(), so that every
  /// run installs a snapshot.
  bool is_done() const { return snapshot_forced_ && is_replaced(); }
  /// Everything works again from here on; one manager starts anew from its snapshot.
  void heal();

 private:
  void schedule_next();
  void inject_one();
  void restart_all();
  void crash();
  void upgrade();
  void stop_temporarily(int victim);
  void stop_during_join(const SimNode& manager);
  void force_snapshot_install();
  void lose_manager();
  bool is_replaced() const;
  void disk_error();
  void await_compaction(int victim, raft::Index last_index);
  void partition();
  Duration draw_large_offset();
  void step_clock(SimNode& node, Duration offset);
  void step_any_clock();
  void stall();
  void block_external_ca();
  Duration draw_downtime();

  SimWorld& world_;
  const FaultPlan plan_;
  Random random_;
  bool running_ = false, paused_ = false, snapshot_forced_ = false;
  std::optional<int> lost_;  // a manager
};

}  // namespace panal::sim
