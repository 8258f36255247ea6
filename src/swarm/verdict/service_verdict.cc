#include "swarm/verdict/service_verdict.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "model/stack.h"
#include "swarm/orchestrator/jobs.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/restart_policy.h"

namespace panal {
namespace {

// How long an update may make no progress, in addition to its own delay and monitor period.
constexpr Duration kStuckUpdateAge = 10min;
// How long a new task may wait for the host ports and devices of the task that it replaces.
constexpr Duration kHandoverGrace = 15s;
// How long the tasks of a paused rollout must have run before it no longer counts as a fault.
constexpr Duration kSettledAge = 20s;

class ServiceJudge {
 public:
  ServiceJudge(const Store& store, const Service& service, const ServicePorts& ports, WallTime now)
      : store_(store), service_(service), ports_(ports), now_(now) {}

  ServiceVerdict judge() && {
    WorkloadVerdict& workload = verdict_.workload;
    const bool is_a_job = is_job(service_.spec.mode);
    workload.type = is_a_job ? WorkloadType::kJob : WorkloadType::kService;
    workload.id = service_.meta.id;
    workload.name = service_.spec.name;
    workload.image = service_.spec.task.container.image;
    workload.group = stack_of(service_.spec.labels);
    if (is_run_withheld(service_)) {
      workload.state = WorkloadState::kStopped;
      return std::move(verdict_);
    }
    verdict_.slots = judge_slots(store_, service_, now_);
    count_slots();
    find_update_fault();

    if (!decide_on_faults()) workload.state = is_a_job ? state_of_sound_job() : state_of_sound_service();
    const bool needs_attention =
        workload.state == WorkloadState::kFailing || workload.state == WorkloadState::kWaiting;
    if (needs_attention && verdict_.outdated > 0)
      workload.message += fmt::format("; the earlier version still runs in {} of {} tasks", verdict_.outdated,
                                      workload.desired);
    return std::move(verdict_);
  }

 private:
  void count_slots() {
    WorkloadVerdict& workload = verdict_.workload;
    const bool is_a_job = is_job(service_.spec.mode);
    for (const SlotState& slot : verdict_.slots) {
      const bool is_worse = is_a_job ? !verdict_.fault : slot.fault.reason > verdict_.fault.reason;
      if (is_worse) verdict_.fault = slot.fault;
      completed_ += slot.is_resting ||
                    (!slot.running && !slot.fault && slot.newest->status.state == TaskState::kComplete);
      if (!slot.running) continue;
      const bool is_outdated = !is_current_task(service_, *slot.running);
      const bool is_serving = !slot.fault || is_outdated;
      ++verdict_.running;
      verdict_.outdated += is_outdated;
      verdict_.is_serving |= is_serving;
      workload.working += is_serving && is_running_healthy(*slot.running);
    }
    workload.working -=
        std::min(workload.working, ports_.closed_tasks + ports_.unreported_tasks + ports_.paused_tasks);
    workload.desired =
        service_.spec.mode == ServiceMode::kReplicated ? desired_replicas(service_) : verdict_.slots.size();

    // A rolling update takes slots out of service on purpose, and find_update_fault() notices if it stalls.
    const bool is_update_step = verdict_.fault.reason == SlotFault::Reason::kSlow &&
                                is_rollout_active(service_) && verdict_.running > 0;
    if (is_update_step || workload.desired == 0) verdict_.fault = {};
  }

  // A failure can pause a rollout that has already reached every slot, as when a node reboots just after it.
  bool has_converged() const {
    return std::ranges::all_of(verdict_.slots, [this](const SlotState& slot) {
      return slot.running && is_current_task(service_, *slot.running) && !slot.fault &&
             has_elapsed(now_, slot.running->started_at, kSettledAge);
    });
  }

  void find_update_fault() {
    UpdateFault& update = verdict_.update;
    if (is_rollout_paused(service_) && !has_converged())
      update = {.is_paused = true, .since = service_.meta.updated};
    if (!is_rollout_active(service_)) return;

    update.since = service_.update->started;
    for (const std::string& id : store_.indexes.tasks_by_service(service_.meta.id))
      update.since = std::max(update.since, last_task_change(*store_.task(id)));
    const UpdateConfig config = effective_update_config(service_);
    const Duration planned = clamped_duration(config.delay) + clamped_duration(config.monitor);
    const auto awaits_health = [this](const SlotState& slot) {
      return may_await_health_check(*slot.newest, now_);
    };
    update.is_stalled = now_ - update.since - kStuckUpdateAge >= planned &&
                        std::ranges::none_of(verdict_.slots, awaits_health);
    for (const SlotState& slot : verdict_.slots)
      if (slot.running && is_current_task(service_, *slot.newest) && is_task_blocked(*slot.newest) &&
          now_ - slot.newest->meta.created >= kHandoverGrace)
        update.blocked.push_back(slot.newest);
  }

  // Returns the failed task that has paused the rollout, if the history still has one.
  SlotFault find_failed_replacement() const {
    for (const SlotState& slot : verdict_.slots)
      for (const ClusterTask* task : {slot.newest, slot.previous})
        if (has_task_failed(task) && is_current_task(service_, *task))
          return {SlotFault::Reason::kFailing, task};
    return {};
  }

  void set(WorkloadState state, WorkloadReason reason, std::string message,
           const ClusterTask* task = nullptr) {
    WorkloadVerdict& workload = verdict_.workload;
    workload.state = state;
    workload.reason = reason;
    workload.message = std::move(message);
    if (!task) return;
    workload.task_id = task->meta.id;
    workload.node_id = task->node_id;
    if (const Node* node = store_.node(task->node_id)) workload.node = display_name(*node);
    if (is_terminal(task->status.state)) workload.exit_code = task->status.exit_code;
  }

  void set_slot_fault(const SlotFault& fault, const std::string& prefix = "") {
    set(fault.reason == SlotFault::Reason::kFailing ? WorkloadState::kFailing : WorkloadState::kWaiting,
        workload_reason(fault), prefix + describe_slot_fault(fault), fault.task);
  }

  void set_port_fault(WorkloadState state) {
    set(state, WorkloadReason::kPortClosed, describe_port_fault(*ports_.fault, "task"),
        store_.task(ports_.task_id));
  }

  // Returns false if there is no fault.
  bool decide_on_faults() {
    const UpdateFault& update = verdict_.update;
    const std::string rollout = is_rolling_back(service_) ? "the rollback" : "the update";
    // The leader's report on the ports may be older than a scale-down.
    const bool has_port_fault = ports_.fault && verdict_.running > 0;
    if (verdict_.fault.reason == SlotFault::Reason::kFailing)
      set_slot_fault(verdict_.fault);
    else if (const ClusterTask* paused = find_paused_task(store_, ports_))
      set(WorkloadState::kFailing, WorkloadReason::kPaused, describe_paused_tasks(store_, ports_), paused);
    else if (has_port_fault && ports_.is_failing())
      set_port_fault(WorkloadState::kFailing);
    else if (const SlotFault failed = update.is_paused ? find_failed_replacement() : SlotFault{})
      set_slot_fault(failed, rollout + " is paused: ");
    else if (verdict_.fault)
      set_slot_fault(verdict_.fault);
    else if (update.is_paused)
      set(WorkloadState::kFailing, WorkloadReason::kOther, service_.update->message);
    else if (is_rollout_active(service_) && service_.update->wait)
      set(WorkloadState::kWaiting, workload_reason(service_.update->wait.reason),
          rollout + " cannot continue: " + service_.update->wait.message);
    else if (!update.blocked.empty())
      set_slot_fault({SlotFault::Reason::kPending, update.blocked.front()}, rollout + " cannot continue: ");
    else if (update.is_stalled)
      set(WorkloadState::kWaiting, WorkloadReason::kSlowStart, rollout + " makes no progress");
    else if (has_port_fault && ports_.fault->is_suspect)
      set_port_fault(WorkloadState::kStarting);
    else if (service_.spec.mode == ServiceMode::kGlobal && verdict_.slots.empty() &&
             !has_eligible_node(store_, service_.spec.task))
      set(WorkloadState::kWaiting, WorkloadReason::kNoNode, "no available node satisfies its placement");
    else
      return false;
    return true;
  }

  WorkloadState state_of_sound_service() const {
    const WorkloadVerdict& workload = verdict_.workload;
    // A global service has no slots until its first tasks are created.
    if (workload.desired == 0)
      return service_.spec.mode == ServiceMode::kGlobal ? WorkloadState::kStarting : WorkloadState::kStopped;
    if (is_rollout_active(service_) || workload.working + completed_ < workload.desired)
      return WorkloadState::kStarting;
    return workload.working > 0 ? WorkloadState::kWorking : WorkloadState::kStopped;
  }

  WorkloadState state_of_sound_job() const {
    if (verdict_.running > 0) return WorkloadState::kWorking;
    const auto is_live = [](const SlotState& slot) {
      return should_run(*slot.newest) && !is_terminal(slot.newest->status.state);
    };
    if (std::ranges::any_of(verdict_.slots, is_live)) return WorkloadState::kStarting;
    if (has_schedule(service_.spec) || service_.last_run == WallTime{}) return WorkloadState::kStopped;

    // The leader may not have created the next tasks yet.
    const uint64_t completed = job_progress(store_, service_).completed;
    const bool is_finished = service_.spec.mode == ServiceMode::kGlobalJob
                                 ? completed > 0 || !has_eligible_node(store_, service_.spec.task)
                                 : completed >= service_.spec.total_completions;
    return is_finished ? WorkloadState::kStopped : WorkloadState::kStarting;
  }

  const Store& store_;
  const Service& service_;
  const ServicePorts& ports_;
  const WallTime now_;
  ServiceVerdict verdict_;
  uint64_t completed_ = 0;  // slots whose task has done its work
};

}  // namespace

ServiceVerdict judge_service(const Store& store, const Service& service, const ServicePorts& ports,
                             WallTime now) {
  return ServiceJudge(store, service, ports, now).judge();
}

const ClusterTask* find_paused_task(const Store& store, const ServicePorts& ports) {
  // The leader's report may be older than the task's end.
  const ClusterTask* task = store.task(ports.paused_task_id);
  return task && should_run(*task) && store.node(task->node_id) ? task : nullptr;
}

std::string describe_paused_tasks(const Store& store, const ServicePorts& ports) {
  const std::string node = display_name(*store.node(find_paused_task(store, ports)->node_id));
  return ports.paused_tasks == 1
             ? "a task is paused on " + node
             : fmt::format("{} tasks are paused, one of them on {}", ports.paused_tasks, node);
}

const ClusterTask* find_unconfirmed_task(const Store& store, const ReportedFacts& reported,
                                         const Service& service) {
  for (const std::string& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask* task = store.task(id);
    const Node* node = store.node(task->node_id);
    if (should_run(*task) && is_running_healthy(*task) && node && is_node_serving(*node) &&
        !reported.is_current(task->node_id))
      return task;
  }
  return nullptr;
}

bool has_eligible_node(const Store& store, const TaskSpec& spec) {
  return std::ranges::any_of(store.nodes, [&spec](const auto& entry) {
    return is_schedulable(entry.second) && satisfies_placement(spec, entry.second);
  });
}

}  // namespace panal
