// Simulates requests to rebalance a service, and checks the moves of both one-time and continuous
// rebalancing.
#pragma once
#include "sim/random.h"
#include "sim/world.h"

namespace panal::sim {

// Does what `panal service update --rebalance` does.
std::optional<Command> random_rebalance_request(SimNode& node, Random& random);

// Checks that only one task moves at a time, and that the swarm never moves the healthy only task of a
// service with local data.
class RebalanceChecker {
 public:
  explicit RebalanceChecker(SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command);
  void after(const Store& store) const;

 private:
  SimWorld& world_;
  bool starts_move_ = false;
  std::set<std::string> pinned_;  // such tasks that the current write changes
};

}  // namespace panal::sim
