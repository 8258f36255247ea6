// Finds out where the successors of running tasks would go, before those tasks are stopped. Each successor
// that fits keeps its resources for the rest of the trial, so that two cannot count on the same room.
//
// The trial borrows the draft's inventory and restores it when it ends. The draft must not change meanwhile.
#pragma once
#include "swarm/scheduler/scheduler.h"

namespace panal {

// Whether the rollout is paused only because no node could run a replacement, so that it resumes once one
// can.
bool is_paused_without_failures(const Service& service);

class PlacementTrial {
 public:
  explicit PlacementTrial(Draft& draft) : draft_(draft), place_(make_dry_run_scheduler(draft)) {}
  ~PlacementTrial() { undo_to(0); }
  PlacementTrial(const PlacementTrial&) = delete;
  PlacementTrial& operator=(const PlacementTrial&) = delete;

  // If neither field is set, the successor fits once other tasks have ended, which they are about to.
  struct Outcome {
    std::string node_id;
    Wait obstacle;  // why no node fits
  };
  enum class OldTask { kStops, kKeepsRunning };
  Outcome try_replace(const ClusterTask& task, OldTask old);
  // Accounts for the successor of a task that no longer serves or has no node yet.
  void reserve(const ClusterTask& task) { (void)replace(task, OldTask::kStops); }  // it need not fit

 private:
  using NodeOrWait = std::expected<std::string, Wait>;  // a node ID, or why no node fits
  using Tasks = std::vector<const ClusterTask*>;
  // The tasks whose reservations may soon be free.
  struct LeavingTasks {
    Tasks stopping;
    Tasks updating;  // the active rollouts of other services will replace them
    Tasks outdated;  // these, and those of rollouts that are paused without failures
  };
  struct Change {
    ClusterTask task;
    bool is_release = false;
  };

  NodeOrWait replace(const ClusterTask& task, OldTask old);
  bool fits_after(const Tasks& replaced, const ClusterTask& task, OldTask old);
  NodeOrWait swap_with_outdated(const ClusterTask& task);
  const LeavingTasks& leaving_tasks(const std::string& service_id);
  void release(const ClusterTask& task);
  void undo_to(size_t count);

  Draft& draft_;
  DryRunScheduler place_;
  std::vector<Change> changes_;     // of the inventory
  std::set<std::string> released_;  // task IDs
  std::optional<LeavingTasks> leaving_;
};

}  // namespace panal
