// Simulates users of the automatic manager count (panal.managers and panal.manager), and checks the resulting
// role changes.
#pragma once
#include "sim/random.h"
#include "sim/world.h"

namespace panal::sim {

// Changes the desired number of managers, or a node's candidate label.
std::optional<Command> random_manager_policy_write(SimNode& manager_node, Random& random);
// Requests three managers, and makes every node a candidate.
std::optional<Command> make_all_nodes_candidates(const Store& store);
// Describes a shortage of managers while a candidate is available, or returns an empty string.
std::string explain_missing_managers(const Store& store);

// Checks that the swarm promotes only candidates, and demotes only nodes that are down.
class ManagerCountChecker {
 public:
  explicit ManagerCountChecker(SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command) const;

 private:
  SimWorld& world_;
};

}  // namespace panal::sim
