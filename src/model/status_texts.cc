#include "model/status_texts.h"

#include <algorithm>

#include "base/text.h"

namespace panal {

static constexpr std::string_view kUpdateWaitMarker = "; waiting: ";

// Returns kNone unless the scheduler has found no node, or waits for the node that has a `local` volume.
static WaitReason derive_placement_reason(std::string_view text) {
  if (text.starts_with("no suitable node"))
    return text.contains("device already in use") ? WaitReason::kDevice : WaitReason::kNoNode;
  if (text.starts_with("waiting for ") && text.contains(", which has volume "))
    return text.contains(" in use (stop the other task") ? WaitReason::kDevice : WaitReason::kVolume;
  return WaitReason::kNone;
}

static WaitReason derive_pending_reason(std::string_view error) {
  if (error.starts_with("waiting for the previous task to stop")) return WaitReason::kPreviousTask;
  const WaitReason reason = derive_placement_reason(error);
  // All other texts are about cluster volumes, and have nothing in common.
  return reason == WaitReason::kNone ? WaitReason::kVolume : reason;
}

WaitReason derive_wait_reason(const TaskStatus& status) {
  if (status.state >= TaskState::kRunning) return WaitReason::kNone;
  if (status.error.empty())
    return status.message == "waiting for another task to release a device" ? WaitReason::kDevice
                                                                            : WaitReason::kNone;
  // The state shows who has written the error: the allocator, the scheduler or an agent.
  if (status.state == TaskState::kNew)
    return status.error.starts_with("no free address") ? WaitReason::kAddress : WaitReason::kNetwork;
  return status.state == TaskState::kPending ? derive_pending_reason(status.error) : WaitReason::kVolume;
}

FailureCause derive_failure_cause(const TaskStatus& status) {
  if (status.state != TaskState::kFailed) return FailureCause::kNone;
  if (status.message == "starting") return FailureCause::kStartFailed;
  if (status.error.ends_with("out of memory")) return FailureCause::kOutOfMemory;
  if (status.error.ends_with("unhealthy container")) return FailureCause::kUnhealthy;
  if (status.error == "task: the container was restarted manually") return FailureCause::kRestarted;
  const bool has_exited = status.error.empty() || status.error.starts_with("task: non-zero exit");
  return has_exited ? FailureCause::kNone : FailureCause::kOther;
}

Wait derive_wait(const UpdateStatus& update) {
  const bool is_active =
      update.state == UpdateState::kUpdating || update.state == UpdateState::kRollbackStarted;
  const size_t marker = update.message.find(kUpdateWaitMarker);
  if (!is_active || marker == std::string::npos) return {};
  std::string obstacle = update.message.substr(marker + kUpdateWaitMarker.size());
  const WaitReason reason = derive_placement_reason(obstacle);
  // Any other text is the error of a pull.
  return {reason == WaitReason::kNone ? WaitReason::kImage : reason, std::move(obstacle)};
}

bool derive_is_obstacle_rollback(const UpdateStatus& update) {
  return update.message.starts_with("update rolled back: ");
}

DownCause derive_down_cause(const Node& node) {
  if (node.state != NodeState::kDown) return DownCause::kNone;
  if (node.message == "left the swarm") return DownCause::kLeftSwarm;
  return node.message == "restored from a backup" ? DownCause::kFormerManager : DownCause::kNone;
}

// The warning is like "the last backup failed: ...".
std::optional<std::string> derive_volume_problem_kind(const std::string& warning) {
  const auto words = split(warning, ' ');
  if (!warning.starts_with("the last ") || words.size() <= 3 || words[3] != "failed:") return std::nullopt;
  return words[2];
}

void set_update_wait(UpdateStatus& update, Wait wait) {
  update.message.resize(std::min(update.message.size(), update.message.find(kUpdateWaitMarker)));
  if (wait) update.message.append(kUpdateWaitMarker).append(wait.message);
  update.wait = std::move(wait);
}

}  // namespace panal
