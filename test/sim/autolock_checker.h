// Autolock: after a restart a manager opens with the unlock key of the swarm's last decision that it has
// followed, and with no other. It follows each one as soon as it hears of it, as long as its disk writes.
#pragma once
#include "sim/checkers.h"

namespace panal::sim {

class AutolockChecker {
 public:
  AutolockChecker(SimWorld& world, const StoreChecker& tables) : world_(world), tables_(tables) {}

  /// After each event of a node, once the history has what it applied.
  void check_node(SimNode& node);
  /// Its process has begun: it waits for its key, or has taken up its part.
  void check_start(SimNode& node);
  /// One of them opens the node; empty: none is asked for. More than one only when its disk failed, or a
  /// crash came in the middle.
  const std::set<std::string>& keys_of(const SimNode& node) { return valid_keys_[node.index].keys; }
  /// Every one that the swarm had, by the write that decided it.
  const std::map<uint64_t, std::string>& known_keys() const { return tables_.unlock_keys(); }
  /// What is missing once faults have stopped.
  std::string find_problem() const;

 private:
  struct ValidKeys {
    std::set<std::string> keys = {""};
    uint64_t version = 0;  // of the decision that it has followed
  };
  void check_manager(SimNode& node, const ClusterSettings& settings, ValidKeys& valid);

  SimWorld& world_;
  const StoreChecker& tables_;
  std::map<int, ValidKeys> valid_keys_;
};

}  // namespace panal::sim
