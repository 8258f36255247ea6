#include "doctor/service_checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "base/shell_words.h"
#include "doctor/causes.h"
#include "model/cluster_state.h"
#include "store/references.h"
#include "swarm/scheduler/pending_diagnosis.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/restart_policy.h"

namespace panal {
namespace {

// How long a slot may be without a running task, and without an error that explains it.
constexpr Duration kSlowStartAge = 1min;
// How long an update may make no progress, in addition to its own delay and monitor period.
constexpr Duration kStuckUpdateAge = 10min;
// How long a new task may wait for the host ports and devices of the task that it replaces.
constexpr Duration kHandoverGrace = 15s;
// How long the tasks of a paused rollout must have run before it no longer counts as a problem.
constexpr Duration kSettledAge = 20s;
// A task that follows this many failures in a row counts as failing until it has run for kSlowStartAge.
constexpr uint64_t kCrashLoopFailures = 3;

// The last two tasks of a slot, and the one that runs, which during an update may be older than both.
struct SlotTasks {
  const ClusterTask* newest = nullptr;
  const ClusterTask* previous = nullptr;
  const ClusterTask* running = nullptr;
};

// Why a slot does not serve. A service's problem describes the slot whose reason comes last here.
struct SlotFault {
  enum class Reason { kNone, kSlow, kNodeDown, kPending, kFailing };
  Reason reason = Reason::kNone;
  const ClusterTask* task = nullptr;  // the one that shows the reason
};

bool has_task_failed(const ClusterTask* task) {
  return task && (task->status.state == TaskState::kFailed || task->status.state == TaskState::kRejected);
}

bool is_task_blocked(const ClusterTask& task) {
  return task.status.state <= TaskState::kPending && should_run(task) &&
         task.status.wait_reason != WaitReason::kNone;
}

WallTime last_task_change(const ClusterTask& task) {
  return std::max({task.meta.created, task.meta.updated, task.status.time});
}

class ServiceCheck {
 public:
  ServiceCheck(const Store& store, WallTime now, PendingDiagnoser& diagnoser,
               const std::set<std::string>& full_disks, const Service& service)
      : store_(store),
        now_(now),
        diagnoser_(diagnoser),
        full_disks_(full_disks),
        service_(service),
        name_(shell_quote(service.spec.name)) {
    for (const auto& id : store.indexes.tasks_by_service(service.meta.id)) add_task(*store.task(id));
  }

  std::optional<Problem> check_tasks() {
    uint64_t running = 0;
    uint64_t desired = 0;
    bool is_serving = false;
    SlotFault worst;
    for (const auto& [key, slot] : slots_) {
      if (!is_wanted(slot)) continue;
      ++desired;
      running += slot.running != nullptr;
      const SlotFault fault = find_fault(slot);
      is_serving |= slot.running && (fault.reason == SlotFault::Reason::kNone || !is_current(*slot.running));
      if (fault.reason > worst.reason) worst = fault;
    }
    if (service_.spec.mode == ServiceMode::kReplicated) desired = desired_replicas(service_);
    if (worst.reason == SlotFault::Reason::kNone || desired == 0) return std::nullopt;
    // A rolling update takes slots out of service on purpose, and check_update() notices if it stalls.
    if (worst.reason == SlotFault::Reason::kSlow && is_rollout_active(service_) && running > 0)
      return std::nullopt;

    Problem problem = describe_fault(
        worst, find_causes_of_all_slots(),
        fmt::format("The service {} runs {} of {} tasks", service_.spec.name, running, desired));
    problem.kind = ProblemKind::kServiceTasks;
    problem.extent = is_serving ? ProblemExtent::kPartial : ProblemExtent::kTotal;
    // The fix of the update replaces the failing tasks.
    if (worst.reason == SlotFault::Reason::kFailing && is_rollout_paused(service_) && can_roll_back())
      problem.remedy = Remedy::kWait;
    return problem;
  }

  // A scheduled job stays failed until a run completes, so that its problem does not end with each new start.
  std::optional<Problem> check_job() {
    for (const auto& [key, slot] : slots_) {
      const ClusterTask& task = *slot.newest;
      if (!is_current(task) || task.status.state == TaskState::kComplete) continue;
      if (service_.spec.mode == ServiceMode::kGlobalJob && !is_node_usable(task)) continue;
      const bool follows_failure =
          has_task_failed(slot.previous) && (is_current(*slot.previous) || has_schedule(service_.spec));
      SlotFault fault;
      if (is_task_blocked(task))
        fault = {SlotFault::Reason::kPending, &task};
      else if (has_task_failed(&task) || follows_failure)
        fault = {SlotFault::Reason::kFailing, has_task_failed(&task) ? &task : slot.previous};
      else
        continue;

      const bool has_failed = fault.reason == SlotFault::Reason::kFailing;
      Problem problem = describe_fault(
          fault, find_slot_causes(slot, fault),
          fmt::format("The job {} {}", service_.spec.name, has_failed ? "has failed" : "cannot run"));
      problem.kind = ProblemKind::kJob;
      if (has_failed) {
        problem.fix = "Find the cause in its tasks and their output, and run the job again or remove it.";
        problem.commands.push_back("panal service update --detach --force " + name_);
      }
      return problem;
    }
    return std::nullopt;
  }

  std::optional<Problem> check_update() {
    const bool is_paused = is_rollout_paused(service_);
    if (!is_paused && !is_rollout_active(service_)) return std::nullopt;
    Problem problem{.kind = is_paused ? ProblemKind::kUpdatePaused : ProblemKind::kUpdateStuck,
                    .object = "service/" + service_.spec.name};
    const bool is_rollback = is_rolling_back(service_);
    const std::string subject =
        fmt::format("The {} of the service {}", is_rollback ? "rollback" : "update", service_.spec.name);
    problem.fix = is_rollback ? "Fix the cause, and update the service again."
                              : "Fix the cause and update the service again, or roll it back.";
    problem.commands = {(is_rollback ? "panal service update --force " : "panal service rollback ") + name_};
    problem.remedy = can_roll_back() ? Remedy::kRun : Remedy::kManual;
    if (is_paused) {
      if (has_converged()) return std::nullopt;
      problem.message = fmt::format("{} is paused: {}.", subject, service_.update->message);
      problem.since = service_.meta.updated;
      return problem;
    }

    problem.since = std::max(service_.update->started, last_change_);
    // With the order stop-first, the leader creates no task that it cannot place.
    if (const Wait& wait = service_.update->wait) {
      problem.message = fmt::format("{} cannot continue: {}.", subject, wait.message);
      return problem;
    }
    if (const ClusterTask* task = find_blocked_replacement()) {
      problem.message = fmt::format("{} cannot continue: {}.", subject, task->status.error);
      return problem;
    }
    const UpdateConfig config = effective_update_config(service_);
    const Duration planned = clamped_duration(config.delay) + clamped_duration(config.monitor);
    if (now_ - problem.since - kStuckUpdateAge < planned) return std::nullopt;
    problem.message = fmt::format("{} has made no progress since {}.", subject,
                                  rfc3339(std::chrono::floor<std::chrono::seconds>(problem.since)));
    // It may only be slow, as while a large volume is copied.
    problem.remedy = Remedy::kManual;
    problem.commands.insert(problem.commands.begin(), "panal service ps --no-trunc " + name_);
    return problem;
  }

  // `of_tasks` is the result of check_tasks() or check_job().
  ProblemCauses find_update_causes(const std::optional<Problem>& of_tasks) {
    const TaskSpec& spec = service_.spec.task;
    ProblemCauses causes = find_volume_causes(store_, spec);
    causes.insert(ProblemSubject::image(spec.container.image));
    const bool is_paused = is_rollout_paused(service_);
    if (!is_paused && (find_blocked_replacement() || !has_eligible_node(store_, spec)))
      causes.merge(find_absent_nodes(store_, spec));
    // A paused rollout that has not reached every slot needs a person, whatever becomes of the tasks.
    const auto is_outdated = [this](const SlotTasks& slot) {
      return slot.running && !is_current(*slot.running);
    };
    if (!of_tasks || (is_paused && std::ranges::any_of(slots_ | std::views::values, is_outdated)))
      return causes;
    causes.insert(of_tasks->caused_by.begin(), of_tasks->caused_by.end());
    // Otherwise, the tasks wait for the fix of another problem, which may be this one.
    if (of_tasks->remedy != Remedy::kWait) causes.insert(of_tasks->subject);
    return causes;
  }

 private:
  void add_task(const ClusterTask& task) {
    SlotTasks& slot =
        slots_[{task.slot, task.slot == 0 ? std::string_view(task.node_id) : std::string_view()}];
    const auto is_newer_than = [&task](const ClusterTask* other) {
      return !other || other->meta.create_index < task.meta.create_index;
    };
    if (is_newer_than(slot.newest))
      slot.previous = std::exchange(slot.newest, &task);
    else if (is_newer_than(slot.previous))
      slot.previous = &task;
    last_change_ = std::max(last_change_, last_task_change(task));

    if (task.desired_state != TaskState::kRunning || task.status.state != TaskState::kRunning) return;
    if (const Node* node = store_.node(task.node_id); node && is_node_serving(*node)) slot.running = &task;
  }

  bool is_current(const ClusterTask& task) const { return task.spec_version == service_.spec_version; }

  // A failure can pause a rollout that has already reached every slot, as when a node reboots just after it.
  bool has_converged() const {
    return std::ranges::all_of(slots_ | std::views::values, [this](const SlotTasks& slot) {
      return !is_wanted(slot) || (slot.running && is_current(*slot.running) &&
                                  find_fault(slot).reason == SlotFault::Reason::kNone &&
                                  has_elapsed(now_, slot.running->started_at, kSettledAge));
    });
  }

  bool is_node_usable(const ClusterTask& task) const {
    const Node* node = store_.node(task.node_id);
    return node && is_schedulable(*node) && satisfies_placement(service_.spec.task, *node);
  }

  bool can_roll_back() const {
    return service_.previous && !is_rolling_back(service_) && !is_rollback_broken(store_, service_);
  }

  // The history keeps slots that were scaled away, and those of a global service on nodes that it has left.
  bool is_wanted(const SlotTasks& slot) const {
    if (slot.running) return true;
    if (slot.newest->desired_state == TaskState::kRemove) return false;
    return service_.spec.mode != ServiceMode::kGlobal || is_node_usable(*slot.newest);
  }

  SlotFault find_fault(const SlotTasks& slot) const {
    using enum SlotFault::Reason;
    const ClusterTask& task = *slot.newest;
    // The errors of an earlier spec no longer apply.
    const bool follows_failure = has_task_failed(slot.previous) && is_current(*slot.previous);
    if (slot.running) {
      const bool is_crash_loop = slot.running == &task && follows_failure &&
                                 task.failures >= kCrashLoopFailures &&
                                 !has_elapsed(now_, task.started_at, kSlowStartAge);
      // With the failure action "continue", an update ends although an old task still serves in the slot.
      const bool is_left_outdated =
          !is_current(*slot.running) && !has_unfinished_update(service_) && follows_failure;
      return is_crash_loop || is_left_outdated ? SlotFault{kFailing, slot.previous} : SlotFault{};
    }
    // A task that is not restarted after a success, such as a migration, has done its work.
    const bool must_keep_running = service_.spec.task.restart.condition == RestartCondition::kAny;
    if (task.status.state == TaskState::kComplete && !must_keep_running) return {};

    if (is_current(task) && is_task_blocked(task)) return {kPending, &task};
    if (is_current(task) && has_self_terminated(task)) return {kFailing, &task};
    const bool follows_exit =
        slot.previous && has_self_terminated(*slot.previous) && is_current(*slot.previous);
    // After a single failure, the replacement is only starting.
    if (follows_exit && task.status.state < (task.failures > 1 ? TaskState::kRunning : TaskState::kStarting))
      return {kFailing, slot.previous};
    if (const Node* node = store_.node(task.node_id); node && !is_node_serving(*node))
      return {kNodeDown, &task};
    return now_ - last_task_change(task) > kSlowStartAge ? SlotFault{kSlow, &task} : SlotFault{};
  }

  // Returns a task of the new spec for which there is no node, while an older task runs in its place.
  const ClusterTask* find_blocked_replacement() {
    for (const auto& [key, slot] : slots_) {
      if (!slot.running || !is_current(*slot.newest) || !is_task_blocked(*slot.newest)) continue;
      if (now_ - slot.newest->meta.created < kHandoverGrace) continue;
      const auto pending = diagnoser_.explain(*slot.newest);
      if (pending && pending->code == PendingCode::kNoNode) return slot.newest;
    }
    return nullptr;
  }

  // Returns the nodes and disks that keep the slot from serving.
  ProblemCauses find_slot_causes(const SlotTasks& slot, const SlotFault& fault) {
    const ClusterTask& task = *fault.task;
    if (fault.reason == SlotFault::Reason::kNodeDown && is_node_down(store_, task.node_id))
      return {ProblemSubject::node(task.node_id)};
    if (full_disks_.contains(task.node_id) && fault.reason != SlotFault::Reason::kPending)
      return {ProblemSubject::disk(task.node_id)};
    // A task of a global service is bound to its node, so no other node could take it.
    if (fault.reason != SlotFault::Reason::kPending || !task.node_id.empty()) return {};
    if (slot.previous && is_current(*slot.previous) && is_node_down(store_, slot.previous->node_id))
      return {ProblemSubject::node(slot.previous->node_id)};

    if (!pending_causes_) {
      pending_causes_ = find_absent_data(store_, task);
      const auto pending = diagnoser_.explain(task);
      if ((pending && pending->code == PendingCode::kNoNode) || !has_eligible_node(store_, task.spec))
        pending_causes_->merge(find_absent_nodes(store_, task.spec));
    }
    return *pending_causes_;
  }

  // Returns none if any slot fails for a reason of its own, which the others' causes must not hide.
  ProblemCauses find_causes_of_all_slots() {
    ProblemCauses all;
    for (const auto& [key, slot] : slots_) {
      const SlotFault fault = is_wanted(slot) ? find_fault(slot) : SlotFault{};
      if (fault.reason == SlotFault::Reason::kNone) continue;
      ProblemCauses causes = find_slot_causes(slot, fault);
      if (causes.empty()) return {};
      all.merge(causes);
    }
    return all;
  }

  // `causes` are those of the slots. `summary` is the start of the message.
  Problem describe_fault(const SlotFault& fault, ProblemCauses causes, const std::string& summary) {
    const ClusterTask& task = *fault.task;
    Problem problem{
        .fix = "Find the cause in its tasks and their output, and update the service.",
        .commands = {"panal service ps --no-trunc " + name_, "panal service logs --tail 20 " + name_},
        .object = "service/" + service_.spec.name,
        .since = task.status.time,
        .subject = ProblemSubject::service(service_.meta.id),
        .caused_by = std::move(causes)};
    std::string cause = task.status.error.empty() ? "a task has exited" : task.status.error;
    if (fault.reason == SlotFault::Reason::kPending) {
      add_scheduling_fix(task, problem);
    } else if (fault.reason == SlotFault::Reason::kNodeDown) {
      cause = "its node is not ready";
      wait_for_node(*store_.node(task.node_id), problem);
    } else if (fault.reason == SlotFault::Reason::kSlow) {
      cause = fmt::format("a task has been in the state {} for over a minute", name_of(task.status.state));
      problem.fix =
          "A large image or a slow start may only need more time. Otherwise, find the cause in its tasks.";
    } else if (task.failures + 1 >= kCrashLoopFailures) {
      cause = "its tasks keep failing: " + cause;
    }
    problem.message = fmt::format("{}: {}.", summary, cause);

    problem.caused_by.merge(find_volume_causes(store_, service_.spec.task));
    // During an update, tasks with the earlier image could still serve, so their loss is news.
    if (!has_unfinished_update(service_))
      problem.caused_by.insert(ProblemSubject::image(service_.spec.task.container.image));
    return problem;
  }

  void wait_for_node(const Node& node, Problem& problem) const {
    problem.node = display_name(node);
    problem.fix = fmt::format("Start the node {}, or let the service run on another.", problem.node);
    problem.commands = {"panal service ps --no-trunc " + name_};
    problem.remedy = Remedy::kStartNode;
  }

  // `problem` must have only the causes of the slots.
  void add_scheduling_fix(const ClusterTask& task, Problem& problem) {
    const auto pending = diagnoser_.explain(task);
    if (!pending) return;
    // A task that is pinned to a node that is down needs that node, not a label on one that lacks its data.
    for (const auto& rejected : pending->nodes)
      if (const Node& node = *store_.node(rejected.node_id);
          rejected.obstacle.code == ObstacleCode::kNodeDown && satisfies_placement(task.spec, node))
        return wait_for_node(node, problem);
    // If a node fits, the task waits for its predecessor or for its volumes, which a node that is down may
    // hold.
    if (pending->code != PendingCode::kNoNode &&
        (pending->code != PendingCode::kOther || !problem.caused_by.empty())) {
      problem.fix =
          "Fix the other problems first. If the task still does not start, find the cause in its tasks.";
      problem.remedy = Remedy::kWait;
    }
    if (pending->commands.empty()) return;
    const std::string& command = pending->commands.front();  // it starts with "docker"
    problem.fix = "Change the service's requirements, or make a node meet them.";
    problem.commands = {"panal" + command.substr(command.find(' '))};
    problem.remedy = Remedy::kRun;
    const auto& unmet = pending->unmet_constraint;
    if (!unmet) return;
    const std::string& removal = unmet->removal_command;
    if (command == removal) {
      problem.fix = unmet->explanation + " Remove the constraint, or replace it with --constraint-add.";
      problem.remedy = Remedy::kManual;
    } else {
      problem.fix = fmt::format("{} Make a node meet it, or remove it with `panal{}`.", unmet->explanation,
                                removal.substr(removal.find(' ')));
    }
  }

  const Store& store_;
  const WallTime now_;
  PendingDiagnoser& diagnoser_;
  const std::set<std::string>& full_disks_;  // node IDs
  const Service& service_;
  const std::string name_;  // quoted for a shell
  // By number, or for a global service by node ID.
  std::map<std::pair<uint64_t, std::string_view>, SlotTasks> slots_;
  WallTime last_change_;                         // of any task
  std::optional<ProblemCauses> pending_causes_;  // computed once for all pending tasks
};

}  // namespace

void check_services(const Store& store, WallTime now, DoctorReport& report) {
  PendingDiagnoser diagnoser(store, now);
  const std::set<std::string> full_disks = find_full_disks(report);
  for (const auto& [id, service] : store.services) {
    if (!service.update && store.indexes.tasks_by_service(id).empty()) continue;
    ServiceCheck check(store, now, diagnoser, full_disks, service);
    std::optional<Problem> of_tasks = is_job(service.spec.mode) ? check.check_job() : check.check_tasks();
    std::optional<Problem> of_update = check.check_update();
    if (of_update) of_update->caused_by = check.find_update_causes(of_tasks);
    if (of_tasks) report.problems.push_back(std::move(*of_tasks));
    if (of_update) report.problems.push_back(std::move(*of_update));
  }
}

}  // namespace panal
