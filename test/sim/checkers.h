// What must hold, apart from what is done to the cluster. RaftChecker watches every manager's log after each
// of its events and keeps the one history they all must follow; StoreChecker applies that history to a store
// of its own and judges each step; ConvergenceChecker says what is still missing once faults have stopped.
#pragma once
#include <unordered_map>

#include "sim/policies/policy_checker.h"
#include "sim/services/rollout_checker.h"
#include "sim/world.h"

namespace panal::sim {

/// Judges every write of the history on its own copy of the tables.
class StoreChecker {
 public:
  explicit StoreChecker(SimWorld& world) : world_(world), policies_(world), rollouts_(world) {}
  /// False when the write was refused, as it must then be on every manager.
  bool apply(raft::Index index, const Command& command);
  const Store& store() const { return store_; }
  const QuiescenceChecker& quiescence() const { return policies_.quiescence(); }
  /// Each unlock key that the swarm had, by the write that decided it; empty: none is asked for.
  const std::map<uint64_t, std::string>& unlock_keys() const { return unlock_keys_; }

 private:
  void check_task_update(const ClusterTask& old, const ClusterTask& next, WallTime written);
  void check_after_write(const Command& command);
  void check_new_task(const ClusterTask& task);
  void check_placement(const ClusterTask& old, const ClusterTask& next, const Command& command);
  void check_drain(const ClusterTask& old, const ClusterTask& next);
  void check_timing(const ClusterTask& old, const ClusterTask& next, WallTime written);
  void check_addresses();

  SimWorld& world_;
  PolicyChecker policies_;
  Store store_;
  RolloutChecker rollouts_;
  std::map<uint64_t, std::string> unlock_keys_;
  std::map<std::string, uint64_t>
      available_since_;                      // node -> index of the write that made it active or ready again
  std::set<std::string> created_, removed_;  // ids of tasks that were ever made, and removed
  std::map<std::string, MonoTime> unrouted_at_;  // task -> when it left the endpoint tables
};

class RaftChecker {
 public:
  explicit RaftChecker(SimWorld& world) : world_(world), store_checker_(world) {}

  /// After each event of a node.
  void check_node(SimNode& node);
  /// A write was acknowledged by this node, which had applied so much then.
  void record_ack(SimNode& node, const Command& command, raft::Index applied);
  /// All pairs (index, term) in memory, and equal tables at an equal index.
  void compare_logs();
  void compare_stores();

  const StoreChecker& store_checker() const { return store_checker_; }
  raft::Index last_index() const { return history_.size(); }
  size_t leader_count() const { return leaders_.size(); }

 private:
  struct Committed {
    raft::Term term;
    uint64_t hash;
    raft::EntryType type;
  };
  void check_replica(SimNode& node, const raft::Replica& replica);
  void check_entry(SimNode& node, raft::Index index, const raft::Entry& entry);

  SimWorld& world_;
  StoreChecker store_checker_;
  std::vector<Committed> history_;            // [i]: index i + 1
  std::map<uint64_t, raft::Index> accepted_;  // hash of a command that changed the tables -> where
  std::map<raft::Term, raft::Id> leaders_;
  std::map<std::pair<raft::Index, raft::Term>, uint64_t> entries_;
  struct Seen {
    int boot = 0;
    raft::Id id = 0;
    raft::Index checked_index = 0,
                base = 0;  // how far its log was compared, and where it began when last looked at
  };
  std::map<int, Seen> seen_;  // by node
  struct Ack {
    int node;
    uint64_t hash, index;
    std::string text;
  };
  std::vector<Ack> acks_;
};

class ConvergenceChecker {
 public:
  ConvergenceChecker(SimWorld& world, const RaftChecker& raft) : world_(world), raft_(raft) {}
  /// Why the cluster has not settled; empty when it has. To be asked again and again: what was true a second
  /// ago must be known to all.
  std::string find_problem();

 private:
  std::string check_managers();
  std::string check_members();
  std::string check_certificates();

  SimWorld& world_;
  const RaftChecker& raft_;
  std::deque<std::pair<MonoTime, uint64_t>> recent_indexes_;  // the history's index over the last second
};
/// Nodes, services and tasks as the history has them, and the containers: for the end of a failed run's
/// trace.
std::string describe(SimWorld& world, const Store& store);

}  // namespace panal::sim
