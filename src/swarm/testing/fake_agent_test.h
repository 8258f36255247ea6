// A worker's part in tests without one.
#pragma once
#include "model/cluster.h"

namespace panal::test {

/// One step of a task's life, as its worker would report it; false when it stays as it is.
inline bool advance(ClusterTask& t, bool breaks, bool ends) {
  TaskState& s = t.status.state;
  if (terminal(s) || (s == TaskState::kRunning && t.desired <= TaskState::kRunning && !breaks && !ends))
    return false;
  if (t.desired > TaskState::kRunning) {
    s = TaskState::kShutdown;
    t.status.healthy = false;
    return true;
  }
  if (s == TaskState::kRunning) {
    s = ends ? TaskState::kComplete : TaskState::kFailed;
    t.status.healthy = false;
    t.status.exit_code = ends ? 0 : 1;
    return true;
  }
  if (s == TaskState::kStarting && breaks) {
    s = TaskState::kFailed;
    t.status.exit_code = 1;
    return true;
  }
  s = static_cast<TaskState>(static_cast<int>(s) + 1);
  t.status.healthy = s == TaskState::kRunning;
  return true;
}

}  // namespace panal::test
