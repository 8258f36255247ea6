#include "cli/service/outcome.h"

#include <algorithm>
#include <map>
#include <utility>

#include "client/client.h"

namespace panal::cli {

namespace {

struct Slot {
  const Json* newest = nullptr;
  int64_t tasks = 0;
};

/// Tasks by slot, or by node for a global service. A job counts only its current iteration.
std::map<std::string, Slot> slots_of(const Json& service, const Json& tasks) {
  const bool is_job = find_at(service, {"JobStatus"}) != nullptr;
  std::map<std::string, Slot> out;
  for (const Json& task : array_at(tasks, {})) {
    if (text_at(task, {"DesiredState"}) == "remove") continue;
    if (is_job && number_at(task, {"JobIteration", "Index"}) !=
                      number_at(service, {"JobStatus", "JobIteration", "Index"}))
      continue;
    const bool is_global =
        find_at(service, {"Spec", "Mode", "Global"}) || find_at(service, {"Spec", "Mode", "GlobalJob"});
    Slot& slot = out[is_global ? text_at(task, {"NodeID"}) : std::to_string(number_at(task, {"Slot"}))];
    ++slot.tasks;
    if (!slot.newest || text_at(task, {"CreatedAt"}) > text_at(*slot.newest, {"CreatedAt"}))
      slot.newest = &task;
  }
  return out;
}

// With a restart window, attempts expire, so the limit is not final.
bool has_used_all_attempts(const Json& policy, const Slot& slot) {
  const int64_t limit = number_at(policy, {"MaxAttempts"});
  return limit > 0 && slot.tasks > limit && number_at(policy, {"Window"}) == 0;
}

}  // namespace

std::optional<Result<>> final_outcome(const Json& service, const Json& tasks) {
  const std::string update = text_at(service, {"UpdateStatus", "State"});
  if (!update.empty() && update != "completed") return std::nullopt;  // The update reports its own result.
  const bool is_job = find_at(service, {"JobStatus"}) != nullptr;
  const auto slots = slots_of(service, tasks);
  // The daemon marks the update of a scheduled job as completed unless the user asked for a run now.
  const bool is_scheduled = find_at(service, {"Spec", "Labels", "panal.schedule"}) != nullptr;
  if (is_scheduled && (slots.empty() || update == "completed")) return Result<>();

  const Json policy = object_at(service, {"Spec", "TaskTemplate", "RestartPolicy"});
  const std::string condition = text_at(policy, {"Condition"});
  int64_t completed = 0;
  const Json* failed = nullptr;
  for (const auto& [key, slot] : slots) {
    const std::string state = text_at(*slot.newest, {"Status", "State"});
    const bool is_last = condition == "none" || has_used_all_attempts(policy, slot);
    if (state == "complete" && (is_job || is_last || condition == "on-failure"))
      ++completed;
    else if ((state == "failed" || state == "rejected") && is_last)
      failed = slot.newest;
    else if (state != "running" || is_job)
      return std::nullopt;
  }
  if (failed)
    return fail(Code::kInternal, "task " + text_at(*failed, {"ID"}) + " failed and will not be restarted: " +
                                     text_at(*failed, {"Status", "Err"}));
  const int64_t wanted = is_job ? number_at(service, {"Spec", "Mode", "ReplicatedJob", "TotalCompletions"})
                                : number_at(service, {"Spec", "Mode", "Replicated", "Replicas"});
  if (completed == 0 || std::cmp_less(slots.size(), wanted)) return std::nullopt;
  return Result<>();
}

}  // namespace panal::cli
