#include "manager/status_buffer.h"

#include "base/text.h"
#include "swarm/orchestrator/spec_change.h"

namespace panal {

static constexpr size_t kMaxStatusTextBytes = 8 << 10;
static constexpr size_t kMaxStatusPorts = 1024;

static void truncate_status_text(std::string& text) {
  // The cut may split a UTF-8 sequence, so to_utf8() makes the text valid again.
  if (text.size() > kMaxStatusTextBytes) text = to_utf8(text.substr(0, kMaxStatusTextBytes));
}

void TaskStatusBuffer::record(const Store& store, const std::string& node_id, const std::string& task_id,
                              TaskStatus status) {
  const ClusterTask* task = store.task(task_id);
  if (!task || task->node_id != node_id) return;
  // Truncating these fields would falsify them, so an oversized status is dropped.
  if (status.ports.size() > kMaxStatusPorts || status.container_id.size() > kMaxStatusTextBytes) return;
  truncate_status_text(status.message);
  truncate_status_text(status.error);
  std::erase_if(status.outdated_volumes, [](const OutdatedTaskVolume& volume) {
    return volume.name.size() > kMaxOutdatedVolumeNameBytes;
  });
  if (status.outdated_volumes.size() > kMaxOutdatedVolumes)
    status.outdated_volumes.resize(kMaxOutdatedVolumes);
  statuses_[node_id][task_id] = std::move(status);
}

void TaskStatusBuffer::drain_into(Command& command, const Store& store, WallTime now) {
  for (auto& [node_id, statuses] : std::exchange(statuses_, {}))
    for (auto& [task_id, status] : statuses) {
      const ClusterTask* task = store.task(task_id);
      // The store may have changed since record() accepted the status.
      if (!task || task->node_id != node_id) continue;
      // A node whose disk was restored lacks the container, and may be unable to start it again. The state
      // cannot go back, so the task would count as running.
      if (task->status.state == TaskState::kRunning && status.state < TaskState::kRunning &&
          !status.error.empty()) {
        status.state = TaskState::kFailed;
        status.error = "the container is gone; " + status.error;
        status.wait_reason = WaitReason::kNone;
        status.failure_cause = FailureCause::kOther;
      }
      if (is_terminal(task->status.state) || status.state < task->status.state) continue;
      status.time = task->status.time;  // A different time alone is not a change.
      if (status == task->status) continue;

      ClusterTask updated = *task;
      apply_task_status(updated, std::move(status), now);
      command.put(Kind::kTask, std::move(updated));
    }
}

void TaskStatusBuffer::restore(const TaskStatusBuffer& earlier) {
  for (const auto& [node_id, statuses] : earlier.statuses_)
    statuses_[node_id].insert(statuses.begin(), statuses.end());
}

}  // namespace panal
