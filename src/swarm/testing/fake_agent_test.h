// Simulates an agent's status reports for unit tests.
#pragma once
#include "model/cluster.h"

namespace panal::test {

// Moves the task to its next state, as its agent would. Returns false if the state does not change.
inline bool advance_task(ClusterTask& task, bool should_fail, bool should_complete) {
  TaskState& state = task.status.state;
  if (is_terminal(state) || (state == TaskState::kRunning && task.desired_state <= TaskState::kRunning &&
                             !should_fail && !should_complete))
    return false;
  if (task.desired_state > TaskState::kRunning) {
    state = TaskState::kShutdown;
    task.status.healthy = false;
    return true;
  }
  if (state == TaskState::kRunning) {
    state = should_complete ? TaskState::kComplete : TaskState::kFailed;
    task.status.healthy = false;
    task.status.exit_code = should_complete ? 0 : 1;
    return true;
  }
  if (state == TaskState::kStarting && should_fail) {
    state = TaskState::kFailed;
    task.status.exit_code = 1;
    return true;
  }
  state = static_cast<TaskState>(static_cast<int>(state) + 1);
  task.status.healthy = state == TaskState::kRunning;
  return true;
}

}  // namespace panal::test
