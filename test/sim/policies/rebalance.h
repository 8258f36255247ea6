// Tasks that move to a better node: by a service's label (panal.rebalance), or once, by hand.
#pragma once
#include "sim/random.h"
#include "sim/world.h"

namespace panal::sim {

/// panal service update --rebalance.
std::optional<Command> random_rebalance_request(SimNode& node, Random& random);

/// One task moves at a time. The only task of a service that keeps files stays where it runs well, whatever
/// the swarm decides.
class RebalanceChecker {
 public:
  explicit RebalanceChecker(SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command);
  void after(const Store& store) const;

 private:
  SimWorld& world_;
  bool starts_move_ = false;
  std::set<std::string> pinned_;  // tasks that the write changes
};

}  // namespace panal::sim
