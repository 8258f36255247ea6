// Checks that the typed statuses in a plan agree with their texts; see model/status_texts.h.
#pragma once
#include <doctest/doctest.h>

#include "model/status_texts.h"
#include "store/store.h"

namespace panal::test {

// An older manager keeps only the texts, so the plan must have the types that are derived from them.
inline void check_status_texts(const Command& command) {
  for (const auto& change : command.changes) {
    if (!change.object) continue;
    const auto* task = std::get_if<ClusterTask>(&*change.object);
    if (task && task->status.wait_reason != derive_wait_reason(task->status))
      FAIL("the wait reason of a task does not match its error: " << task->status.error);
    const auto* service = std::get_if<Service>(&*change.object);
    if (!service || !service->update) continue;
    const UpdateStatus& update = *service->update;
    if (update.wait != derive_wait(update) ||
        update.is_obstacle_rollback != derive_is_obstacle_rollback(update))
      FAIL("the status of an update does not match its message: " << update.message);
  }
}

}  // namespace panal::test
