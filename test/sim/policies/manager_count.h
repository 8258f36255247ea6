// A wished number of managers (panal.managers), and nodes that may become one (panal.manager=yes).
#pragma once
#include "sim/random.h"
#include "sim/world.h"

namespace panal::sim {

/// panal swarm managers, and docker node update --label-add.
std::optional<Command> ask_for_managers(SimNode& at, Random& random);
/// Three managers at least, and every node may be one.
std::optional<Command> let_all_manage(const Store& store);
/// Why there are fewer managers than wished though a node may be one; empty when there are not.
std::string managers_lack(const Store& store);

/// The swarm promotes only who may be promoted, and demotes only who is gone.
class ManagerChecker {
 public:
  explicit ManagerChecker(SimWorld& world) : world_(world) {}
  void before(const Store& store, const Command& command) const;

 private:
  SimWorld& world_;
};

}  // namespace panal::sim
