#include "swarm/scheduler/schedulable_tasks.h"

#include <algorithm>

#include "swarm/spec/restart_policy.h"

namespace panal {

std::vector<std::string> schedulable_tasks(Draft& draft) {
  std::vector<std::string> updating, others;
  draft.for_each_task([&](const ClusterTask& task) {
    // A task in the state "new" has no addresses yet.
    if (task.status.state != TaskState::kPending || !should_run(task)) return;
    const Duration delay = std::max(clamped_duration(task.spec.restart.delay),
                                    restart_backoff(task.spec.restart, task.failures));
    // This waits until `not_before`. Passing the delay lets has_elapsed() detect a clock that was set back.
    if (draft.has_elapsed(task.service_id, task.not_before - delay, delay))
      (task.verdict == Verdict::kPending ? updating : others).push_back(task.meta.id);
  });
  updating.insert(updating.end(), others.begin(), others.end());
  return updating;
}

}  // namespace panal
