#include "api/metrics/cluster_counters.h"

#include <algorithm>

namespace panal {
namespace {

FailureReason reason_of(const TaskStatus& status) {
  if (status.state == TaskState::kRejected) return FailureReason::kRejected;
  if (status.failure_cause == FailureCause::kStartFailed) return FailureReason::kStartFailed;
  if (status.failure_cause == FailureCause::kOutOfMemory) return FailureReason::kOomKilled;
  if (status.failure_cause == FailureCause::kUnhealthy) return FailureReason::kUnhealthy;
  return FailureReason::kExited;
}

// Returns the failure that writing `after` adds to the store, if any. A task that is shut down because its
// node is down also counts as failed.
std::optional<FailureReason> failure_in(const Store& store, const ClusterTask& after) {
  const bool failed = after.status.state == TaskState::kFailed || after.status.state == TaskState::kRejected;
  // States are ordered, and a desired state beyond kRunning means that the task must stop.
  if (!failed && after.desired_state <= TaskState::kRunning) return std::nullopt;

  // A task fails at most once, and not after the leader has set it to shut down.
  const ClusterTask* before = store.task(after.meta.id);
  if (before && (is_terminal(before->status.state) || before->desired_state > TaskState::kRunning))
    return std::nullopt;
  if (failed) return reason_of(after.status);
  // The task has not failed, and this write requests its shutdown. That counts only if its node is down.
  const Node* node = store.node(after.node_id);
  if (node && node->state == NodeState::kDown && after.status.state >= TaskState::kAssigned)
    return FailureReason::kNodeDown;
  return std::nullopt;
}

struct JobRun {
  std::set<std::string> slots;
  std::set<std::string> completed_slots;
  WallTime last_completion;
};

// Returns when the job last succeeded according to its stored tasks, or the epoch if it has not. A run
// succeeds when its last slot completes. The slots of a global job are the nodes that got a task.
WallTime last_success_in_history(const Store& store, const Service& job) {
  // Each run of a job has its own spec version.
  std::map<uint64_t, JobRun> runs;
  for (const auto& id : store.indexes.tasks_by_service(job.meta.id)) {
    const ClusterTask& task = *store.task(id);
    const std::string slot = task.slot ? std::to_string(task.slot) : task.node_id;
    JobRun& run = runs[task.spec_version];
    run.slots.insert(slot);
    if (task.status.state != TaskState::kComplete) continue;
    run.completed_slots.insert(slot);
    run.last_completion = std::max(run.last_completion, task.status.time);
  }

  WallTime last;
  for (const auto& [version, run] : runs) {
    const bool is_global = job.spec.mode == ServiceMode::kGlobalJob;
    if (run.completed_slots.size() >= (is_global ? run.slots.size() : job.spec.total_completions))
      last = std::max(last, run.last_completion);
  }
  return last;
}

}  // namespace

void ClusterCounters::prepare(const Store& before, const Command* command) {
  pending_failures_.clear();
  pending_removals_.clear();
  // `command` is null when a snapshot replaces the store. A command from before `started_` is being replayed
  // from the Raft log after a restart.
  if (!command || command->time < started_) return;
  for (const Change& change : command->changes) {
    if (change.kind == Kind::kService && !change.object) pending_removals_.push_back(change.id);
    const ClusterTask* task = change.object ? std::get_if<ClusterTask>(&*change.object) : nullptr;
    if (!task) continue;
    const auto reason = failure_in(before, *task);
    if (reason && before.service(task->service_id)) pending_failures_.emplace_back(task->service_id, *reason);
  }
}

void ClusterCounters::applied() {
  for (const auto& [service_id, reason] : pending_failures_)
    ++failures_[service_id][static_cast<size_t>(reason)];
  for (const auto& service_id : pending_removals_) failures_.erase(service_id);
  pending_failures_.clear();
  pending_removals_.clear();
}

void ClusterCounters::record_commit(Duration latency) {
  const auto& bounds = LatencyHistogram::kBounds;
  ++commit_latency_.counts[static_cast<size_t>(std::ranges::lower_bound(bounds, latency) - bounds.begin())];
  commit_latency_.sum_ns += latency.count();
}

void ClusterCounters::refresh(const Store& store) {
  const auto is_removed = [&store](const auto& entry) { return !store.service(entry.first); };
  std::erase_if(failures_, is_removed);
  std::erase_if(job_successes_, is_removed);
  for (const auto& [id, service] : store.services) {
    if (!is_job(service.spec.mode)) continue;
    // The known time stays if the tasks of that run have been pruned from the history.
    WallTime& last = job_successes_[id];
    last = std::max(last, last_success_in_history(store, service));
  }
}

FailureCounts ClusterCounters::failures(const std::string& service_id) const {
  const auto found = failures_.find(service_id);
  return found == failures_.end() ? FailureCounts{} : found->second;
}

WallTime ClusterCounters::last_job_success(const std::string& service_id) const {
  const auto found = job_successes_.find(service_id);
  return found == job_successes_.end() ? WallTime{} : found->second;
}

}  // namespace panal
