#include "cli/service/outcome.h"

#include <map>
#include <set>
#include <utility>

namespace panal::cli {

namespace {

struct Slot {
  const client::TaskInfo* newest = nullptr;
  int64_t task_count = 0;
};

// Groups tasks by slot, or by node for a global service. A job counts only its current iteration.
std::map<std::string, Slot> group_by_slot(const client::ServiceInfo& service,
                                          const std::vector<client::TaskInfo>& tasks) {
  std::map<std::string, Slot> out;
  for (const client::TaskInfo& task : tasks) {
    if (task.desired_state == client::TaskInfo::State::kRemove) continue;
    if (service.is_job() && task.job_iteration != service.job_iteration) continue;
    Slot& slot = out[service.is_global() ? task.node_id : std::to_string(task.slot)];
    ++slot.task_count;
    if (!slot.newest || task.created > slot.newest->created) slot.newest = &task;
  }
  return out;
}

// Whether the restart policy allows no further task in this slot. With a restart window, attempts expire, so
// the limit on attempts is never final.
bool is_final_attempt(const client::ServiceInfo& service, const Slot& slot) {
  const TaskRestartPolicy& policy = service.typed_spec.task.restart;
  if (policy.condition == RestartCondition::kNone) return true;
  return policy.max_attempts > 0 && std::cmp_greater(slot.task_count, policy.max_attempts) &&
         policy.window == 0;
}

}  // namespace

std::optional<Result<>> final_outcome(const client::ServiceInfo& service,
                                      const std::vector<client::TaskInfo>& tasks) {
  using State = client::TaskInfo::State;
  using UpdateState = client::ServiceInfo::UpdateState;
  // An update that has not completed reports its own result.
  const bool is_update_completed = service.update_state == UpdateState::kCompleted;
  if (service.update_state != UpdateState::kNone && !is_update_completed) return std::nullopt;

  // A job with a cron schedule runs later, so there is nothing to wait for. The daemon marks its update as
  // completed, unless the user has requested a run now.
  const auto slots = group_by_slot(service, tasks);
  if (service.labels.contains("panal.schedule") && (slots.empty() || is_update_completed)) return Result<>();
  if (service.is_job() && is_update_completed) return Result<>();  // Its stack was rolled back.

  const bool restarts_after_success =
      !service.is_job() && service.typed_spec.task.restart.condition == RestartCondition::kAny;
  int64_t completed = 0;
  const client::TaskInfo* failed = nullptr;
  // Each slot must have completed or failed with no restart to follow or, except in a job, be running. Any
  // other slot can still change.
  for (const auto& [key, slot] : slots) {
    const client::TaskInfo& task = *slot.newest;
    const bool is_final = is_final_attempt(service, slot);
    if (task.state == State::kComplete && (is_final || !restarts_after_success))
      ++completed;
    else if (task.has_failed() && is_final)
      failed = &task;
    else if (task.state != State::kRunning || service.is_job())
      return std::nullopt;
  }
  if (failed)
    return fail(Code::kInternal,
                "task " + failed->id + " failed and will not be restarted: " + failed->error);

  // Without a completed task, the service simply runs. With too few slots, more tasks are still to come.
  if (completed == 0 || std::cmp_less(slots.size(), service.slot_count())) return std::nullopt;
  return Result<>();
}

const client::TaskInfo* latest_failed_task(const std::vector<client::TaskInfo>& tasks) {
  const client::TaskInfo* latest = nullptr;
  for (const client::TaskInfo& task : tasks)
    if (task.has_failed() && (!latest || task.created > latest->created)) latest = &task;
  return latest;
}

std::string describe_volume_warnings(const client::ServiceInfo& service,
                                     const std::vector<client::TaskInfo>& tasks) {
  using State = client::TaskInfo::State;
  std::set<std::string> warnings;
  for (const client::TaskInfo& task : tasks)
    if (!task.volume_warning.empty() &&
        (service.is_job() ? task.job_iteration == service.job_iteration
                          : task.state == State::kRunning && task.desired_state == State::kRunning))
      warnings.insert(task.volume_warning);
  std::string out;
  for (const std::string& warning : warnings)
    out += (out.empty() ? "service " + service.name + ": " : std::string("; ")) + warning;
  return out;
}

std::string update_obstacle(const client::ServiceInfo& service) {
  // The API reports it only as text, as in "update in progress; waiting: no suitable node".
  constexpr std::string_view kMarker = "; waiting: ";
  const size_t marker = service.update_message.find(kMarker);
  return marker == std::string::npos ? "" : service.update_message.substr(marker + kMarker.size());
}

}  // namespace panal::cli
