// Gives simulated machines new IP addresses. During the faults, any machines move at any time. Afterwards, a
// trial moves machines of a quiet swarm, which must recover within 15 seconds without restarting a task.
#pragma once
#include "sim/checkers.h"

namespace panal::sim {

class Moves {
 public:
  explicit Moves(SimWorld& world) : world_(world), random_(world.random.fork(14)) {}

  // Moves one machine, the managers or all machines, whether they are on or off.
  void inject();
  // Each trial runs the world and returns the problem, or an empty string.
  std::string run_trial(const Store& store);

 private:
  std::vector<int> draw_machines();
  std::vector<std::string> draw_addresses(const std::vector<int>& machines);
  void move(const std::vector<int>& machines, Duration max_gap);

  std::string try_move(const Store& store);
  std::string try_lost_literal_address(const Store& store);
  std::string advertise(SimNode& node, const std::string& option);
  std::string await_recovery(const Store& store);

  SimWorld& world_;
  Random random_;
  int leases_ = 0;
  std::map<int, std::string> pending_;  // The next address of each machine that has none.
};

// Returns the first place that does not have a member's current address, or an empty string.
std::string find_stale_address(SimWorld& world, const Store& store);

}  // namespace panal::sim
