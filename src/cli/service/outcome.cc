#include "cli/service/outcome.h"

#include <algorithm>
#include <map>
#include <utility>

#include "client/client.h"

namespace panal::cli {

namespace {

struct Slot {
  const Json* newest = nullptr;
  int64_t task_count = 0;
};

// Groups tasks by slot, or by node for a global service. A job counts only its current iteration.
std::map<std::string, Slot> group_by_slot(const Json& service, const Json& tasks) {
  const bool is_job = find_at(service, {"JobStatus"}) != nullptr;
  std::map<std::string, Slot> out;
  for (const Json& task : array_at(tasks, {})) {
    if (string_at(task, {"DesiredState"}) == "remove") continue;
    if (is_job &&
        int_at(task, {"JobIteration", "Index"}) != int_at(service, {"JobStatus", "JobIteration", "Index"}))
      continue;
    const bool is_global =
        find_at(service, {"Spec", "Mode", "Global"}) || find_at(service, {"Spec", "Mode", "GlobalJob"});
    Slot& slot = out[is_global ? string_at(task, {"NodeID"}) : std::to_string(int_at(task, {"Slot"}))];
    ++slot.task_count;
    if (!slot.newest || string_at(task, {"CreatedAt"}) > string_at(*slot.newest, {"CreatedAt"}))
      slot.newest = &task;
  }
  return out;
}

// With a restart window, attempts expire, so the limit is not final.
bool has_used_all_attempts(const Json& policy, const Slot& slot) {
  const int64_t limit = int_at(policy, {"MaxAttempts"});
  return limit > 0 && slot.task_count > limit && int_at(policy, {"Window"}) == 0;
}

}  // namespace

std::optional<Result<>> final_outcome(const Json& service, const Json& tasks) {
  const std::string update = string_at(service, {"UpdateStatus", "State"});
  if (!update.empty() && update != "completed") return std::nullopt;  // The update reports its own result.
  const bool is_job = find_at(service, {"JobStatus"}) != nullptr;
  const auto slots = group_by_slot(service, tasks);
  // The daemon marks the update of a scheduled job as completed unless the user asked for a run now.
  const bool is_scheduled = find_at(service, {"Spec", "Labels", "panal.schedule"}) != nullptr;
  if (is_scheduled && (slots.empty() || update == "completed")) return Result<>();

  const Json policy = object_at(service, {"Spec", "TaskTemplate", "RestartPolicy"});
  const std::string condition = string_at(policy, {"Condition"});
  int64_t completed = 0;
  const Json* failed = nullptr;
  for (const auto& [key, slot] : slots) {
    const std::string state = string_at(*slot.newest, {"Status", "State"});
    const bool is_final_attempt = condition == "none" || has_used_all_attempts(policy, slot);
    if (state == "complete" && (is_job || is_final_attempt || condition == "on-failure"))
      ++completed;
    else if ((state == "failed" || state == "rejected") && is_final_attempt)
      failed = slot.newest;
    else if (state != "running" || is_job)
      return std::nullopt;
  }
  if (failed)
    return fail(Code::kInternal,
                "task " + string_at(*failed, {"ID"}) +
                    " failed and will not be restarted: " + string_at(*failed, {"Status", "Err"}));
  const int64_t desired = is_job ? int_at(service, {"Spec", "Mode", "ReplicatedJob", "TotalCompletions"})
                                 : int_at(service, {"Spec", "Mode", "Replicated", "Replicas"});
  if (completed == 0 || std::cmp_less(slots.size(), desired)) return std::nullopt;
  return Result<>();
}

}  // namespace panal::cli
