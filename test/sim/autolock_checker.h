// Checks autolock. After a restart, a manager must accept only the last unlock key that it applied. It must
// apply each new key at once, unless its disk fails.
#pragma once
#include "sim/checkers.h"

namespace panal::sim {

class AutolockChecker {
 public:
  AutolockChecker(SimWorld& world, const StoreChecker& tables) : world_(world), tables_(tables) {}

  // Call this after each event of a node, after RaftChecker.
  void check_node(SimNode& node);
  // Call this when a process has resumed its membership or is locked.
  void check_start(SimNode& node);
  // Returns the keys of which one must unlock the node; an empty key means no lock. There are several only
  // after a disk error or a crash during a change.
  const std::set<std::string>& keys_of(const SimNode& node) { return valid_keys_[node.index].keys; }
  // Returns every unlock key of the swarm by the index that set it.
  const std::map<uint64_t, std::string>& known_keys() const { return tables_.unlock_keys(); }
  // Returns what has not converged after the faults have stopped, or an empty string.
  std::string find_problem() const;

 private:
  struct ValidKeys {
    std::set<std::string> keys = {""};
    uint64_t version = 0;  // Of the settings that the node has applied.
  };
  void check_manager(SimNode& node, const ClusterSettings& settings, ValidKeys& valid);

  SimWorld& world_;
  const StoreChecker& tables_;
  std::map<int, ValidKeys> valid_keys_;
};

}  // namespace panal::sim
