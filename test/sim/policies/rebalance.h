// Tasks that move to a better node: by a service's label (panal.rebalance), or once, by hand.
#pragma once
#include "sim/random.h"
#include "sim/world.h"

namespace panal::sim {

/// panal service update --rebalance.
std::optional<Command> ask_to_spread(SimNode& at, Random& random);

/// One task moves at a time. The only task of a service that keeps files stays where it runs well, whatever
/// the swarm decides.
class MoveChecker {
 public:
  explicit MoveChecker(SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command);
  void after(const Store& store) const;

 private:
  SimWorld& world_;
  bool moves_ = false;
  std::set<std::string> anchored_;  // tasks that the write changes
};

}  // namespace panal::sim
