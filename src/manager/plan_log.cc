#include "manager/plan_log.h"

#include "base/log.h"

namespace panal {

static void log_task_change(const ClusterTask* before, const ClusterTask& task) {
  const std::string& id = task.meta.id;
  if (!before)
    log::debug("creating task", {{"task", id}, {"service", task.service_name}, {"slot", task.slot}});

  const TaskState previous_state = before ? before->status.state : TaskState::kNew;
  const TaskState state = task.status.state;
  if (state == TaskState::kAssigned && previous_state != state) {
    log::debug("assigning task", {{"task", id}, {"service", task.service_name}, {"node", task.node_id}});
  } else if (state == TaskState::kPending && !task.status.error.empty()) {
    log::debug("task cannot be scheduled",
               {{"task", id}, {"service", task.service_name}, {"reason", task.status.error}});
  } else if (previous_state != state) {
    log::debug(
        "task state changed",
        {{"task", id}, {"node", task.node_id}, {"state", name_of(state)}, {"error", task.status.error}});
  }

  if (before && before->serving && !task.serving) log::debug("draining task", {{"task", id}});
  if (before && before->desired_state != task.desired_state)
    log::debug("changing the desired state of a task",
               {{"task", id}, {"desired", name_of(task.desired_state)}});
}

void log_plan(const Store& store, const Command& command) {
  if (!log::enabled(log::Level::kDebug)) return;
  for (const Change& change : command.changes) {
    if (!change.object) {
      log::debug("removing object", {{"kind", name_of(change.kind)}, {"id", change.id}});
    } else if (const auto* task = std::get_if<ClusterTask>(&*change.object)) {
      log_task_change(store.task(change.id), *task);
    } else if (const auto* node = std::get_if<Node>(&*change.object)) {
      log::debug("updating node",
                 {{"node", change.id}, {"state", name_of(node->state)}, {"message", node->message}});
    } else {
      log::debug("updating object", {{"kind", name_of(change.kind)}, {"id", change.id}});
    }
  }
}

}  // namespace panal
