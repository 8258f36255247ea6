// A wished number of managers (panal.managers), and nodes that may become one (panal.manager=yes).
#pragma once
#include "sim/random.h"
#include "sim/world.h"

namespace panal::sim {

/// panal swarm managers, and docker node update --label-add.
std::optional<Command> random_manager_policy_write(SimNode& manager_node, Random& random);
/// Three managers at least, and every node may be one.
std::optional<Command> make_all_nodes_candidates(const Store& store);
/// Why there are fewer managers than wished though a node may be one; empty when there are not.
std::string explain_missing_managers(const Store& store);

/// The swarm promotes only who may be promoted, and demotes only who is gone.
class ManagerCountChecker {
 public:
  explicit ManagerCountChecker(SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command) const;

 private:
  SimWorld& world_;
};

}  // namespace panal::sim
