// The inputs of a simulation: Workload sends users' requests to random managers, and Faults injects the
// failures of a FaultPlan. Both can be stopped, so that the cluster can converge.
#pragma once
#include "sim/checkers.h"
#include "sim/moves.h"
#include "swarm/control/context.h"

namespace panal::sim {

struct FaultPlan {
  bool crashes = false, partitions = false, packet_loss = false, clock_steps = false, clock_skew = false,
       stalls = false, slow_disks = false, disk_errors = false, task_failures = false;
  bool membership = false;        // Nodes join, leave, change roles and are removed.
  bool ca_rotation = false;       // The root CA rotates, and the external CA has outages.
  bool autolock = false;          // Autolock is toggled, and the unlock key rotates.
  bool stop_during_join = false;  // Managers stop while nodes join.
  bool manager_loss = false;      // A manager stays down until it is replaced.
  bool moves = false;             // Machines get new IP addresses.
  Duration mean_interval = 4s;    // Between two faults.
  static FaultPlan draw(Random& random);
  // Returns true if no fault can make a manager unresponsive.
  bool keeps_managers_available() const {
    return !crashes && !partitions && !stalls && !disk_errors && !slow_disks && !autolock &&
           !stop_during_join && !moves;
  }
  std::string text() const;
};

// Creates, updates and removes services, networks and nodes through the control API, as real users do.
class Workload {
 public:
  Workload(SimWorld& world, RaftChecker& raft, const FaultPlan& plan);
  // Creates a single replica with data, and drains its node.
  void drain_database();
  void begin();
  void stop() { running_ = false; }
  // Makes every node active again after the faults have stopped. Returns true when nothing is left to repair.
  bool repair();
  // Removes the services whose tasks keep exiting, except scheduled jobs. Returns true when none is left.
  bool remove_unstable_services();
  // Demotes the managers in one write, as if concurrent requests had each passed the API's quorum check.
  void demote(SimNode& leader, const std::vector<SimNode*>& managers);
  int submitted = 0, acknowledged = 0, rejected = 0;

 private:
  void schedule_next();
  void send_random_request(SimNode& manager_node);
  std::optional<Command> create_service(SimNode& manager_node);
  ServiceSpec replacement_spec(const control::Context& context, const ServiceSpec& current);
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
  Command remove_departed(const Store& store, const Node& node);
  void submit(SimNode& manager_node, Command command, std::string label);
  Task<void> run_request(SimNode* manager_node, Command command, std::string label);

  SimWorld& world_;
  RaftChecker& raft_;
  const FaultPlan plan_;
  Random random_;
  bool running_ = false, repairing_ = false;
  int names_ = 0;
  std::map<int, MonoTime> leave_requested_at_;  // By node.
  std::set<int> forced_out_;
};

class Faults {
 public:
  Faults(SimWorld& world, FaultPlan plan, Moves& moves);
  void begin();
  // After the loss of a manager, starts no more faults, so that the swarm has time to replace it.
  void stop_new_faults() { paused_ = plan_.manager_loss; }
  // Returns true once the lagging manager has restarted and a lost one is replaced. Waiting for this before
  // heal() makes every run install a snapshot.
  bool is_done() const { return snapshot_forced_ && is_replaced(); }
  // Removes all faults, and restarts one manager from its snapshot.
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
  void move() { moves_.inject(); }
  Duration draw_downtime();

  SimWorld& world_;
  const FaultPlan plan_;
  Moves& moves_;
  Random random_;
  bool running_ = false, paused_ = false, snapshot_forced_ = false;
  std::optional<int> lost_;  // A node index.
};

}  // namespace panal::sim
