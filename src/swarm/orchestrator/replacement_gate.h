// Decides whether an update may stop a healthy task before its replacement runs. It may only if the scheduler
// has a node for the replacement, and that node has not failed to get the image. Otherwise the task keeps
// serving, and its slot is blocked; see rolling_update.h.
//
// The gate does not apply to a task that must leave its node, such as on a drain, or when the constraints of
// a global service exclude the node.
#pragma once
#include "swarm/orchestrator/rolling_update.h"

namespace panal {

// An outdated task that serves, and whose slot has no placed task of the current version.
struct Replacement {
  enum class Kind {
    kStopFirst,   // The update step begins by stopping the task.
    kGiveWay,     // The new task is pending, and needs what the old one holds.
    kStartFirst,  // The new task is pending for another reason, so the old one keeps serving in any case.
  };
  Kind kind = Kind::kStopFirst;
  Slot* slot = nullptr;
  std::string task_id;
};

// Stops those tasks that may stop, within the budget, and reports the blocked slots. Returns false after a
// rollback, like evaluate_rollout().
bool gate_replacements(ServiceSlots& slots, UpdateBudget& budget,
                       const std::vector<Replacement>& replacements);

}  // namespace panal
