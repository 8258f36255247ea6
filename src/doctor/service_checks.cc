#include "doctor/service_checks.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "doctor/causes.h"
#include "doctor/stack_advice.h"
#include "model/cluster_state.h"
#include "store/references.h"
#include "swarm/scheduler/left_data_advice.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/pending_diagnosis.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/verdict/service_verdict.h"
#include "swarm/volumes/mounts.h"

namespace panal {
namespace {

// How long a global service may be without a node, as while the nodes of a new swarm join and get labels.
constexpr Duration kNodelessGrace = 1min;

class ServiceCheck {
 public:
  ServiceCheck(const Store& store, WallTime now, PendingDiagnoser& diagnoser,
               const std::set<std::string>& full_disks, const Service& service)
      : store_(store),
        now_(now),
        diagnoser_(diagnoser),
        full_disks_(full_disks),
        service_(service),
        name_(shell_quote(service.spec.name)),
        verdict_(judge_service(store, service, ServicePorts{}, now)) {}

  std::optional<Problem> check_tasks() {
    if (!verdict_.fault) return check_global_placement();
    Problem problem = describe_fault(fmt::format("The service {} runs {} of {} tasks", service_.spec.name,
                                                 verdict_.running, verdict_.workload.desired));
    problem.kind = ProblemKind::kServiceTasks;
    problem.extent = verdict_.is_serving ? ProblemExtent::kPartial : ProblemExtent::kTotal;
    // The fix of the update replaces the failing tasks.
    if (verdict_.fault.reason == SlotFault::Reason::kFailing && is_rollout_paused(service_) &&
        can_roll_back())
      problem.remedy = Remedy::kWait;
    return problem;
  }

  std::optional<Problem> check_job() {
    if (!verdict_.fault) return std::nullopt;
    const bool has_failed = verdict_.fault.reason == SlotFault::Reason::kFailing;
    Problem problem = describe_fault(
        fmt::format("The job {} {}", service_.spec.name, has_failed ? "has failed" : "cannot run"));
    problem.kind = ProblemKind::kJob;
    const auto has_begun = [](const SlotState& slot) {
      return slot.running || slot.newest->status.state == TaskState::kStarting;
    };
    // A forced update would stop the tasks that run.
    if (has_failed && std::ranges::any_of(verdict_.slots, has_begun)) {
      problem.fix = "Find the cause in its tasks and their output. A task is running and may still succeed.";
    } else if (has_failed) {
      problem.fix = "Find the cause in its tasks and their output, and run the job again or remove it.";
      problem.commands.push_back("panal service update --detach --force " + name_);
    }
    return problem;
  }

  std::optional<Problem> check_update() {
    const bool is_paused = verdict_.update.is_paused;
    if (!is_paused && !is_rollout_active(service_)) return std::nullopt;
    Problem problem{.kind = is_paused ? ProblemKind::kUpdatePaused : ProblemKind::kUpdateStuck,
                    .object = "service/" + service_.spec.name,
                    .since = verdict_.update.since};
    const bool is_rollback = is_rolling_back(service_);
    const std::string subject =
        fmt::format("The {} of the service {}", is_rollback ? "rollback" : "update", service_.spec.name);
    problem.fix = is_rollback ? "Fix the cause, and update the service again."
                              : "Fix the cause and update the service again, or roll it back.";
    problem.commands = {(is_rollback ? "panal service update --force " : "panal service rollback ") + name_};
    problem.remedy = can_roll_back() ? Remedy::kRun : Remedy::kManual;
    if (is_paused) {
      problem.message = fmt::format("{} is paused: {}.", subject, service_.update->message);
      add_failed_replacement(problem);
      // A forced update would keep the spec whose tasks fail.
      if (is_rollback && verdict_.fault.reason == SlotFault::Reason::kFailing) {
        problem.fix =
            "Find the cause in its tasks' output, and update the service. If the newer version has changed "
            "the data, the earlier one may be unable to run: deploy the newer version again.";
        problem.commands = {"panal service logs --tail 20 " + name_};
      }
      return problem;
    }

    // With the order stop-first, the leader creates no task that it cannot place.
    if (const Wait& wait = service_.update->wait) {
      problem.message = fmt::format("{} cannot continue: {}.", subject, wait.message);
      return problem;
    }
    if (const ClusterTask* task = find_blocked_replacement()) {
      problem.message = fmt::format("{} cannot continue: {}.", subject, task->status.error);
      return problem;
    }
    if (!verdict_.update.is_stalled) return std::nullopt;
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
    if (!of_tasks || (is_paused && verdict_.outdated > 0)) return causes;
    causes.insert(of_tasks->caused_by.begin(), of_tasks->caused_by.end());
    // Otherwise, the tasks wait for the fix of another problem, which may be this one.
    if (of_tasks->remedy != Remedy::kWait) causes.insert(of_tasks->subject);
    return causes;
  }

 private:
  // While the earlier tasks still serve, no other problem says why the new one has failed.
  void add_failed_replacement(Problem& problem) const {
    const ClusterTask* task = store_.task(verdict_.workload.task_id);
    if (verdict_.fault || !has_task_failed(task)) return;
    problem.message += fmt::format(" Its new task has failed: {}.",
                                   describe_slot_fault({SlotFault::Reason::kFailing, task}));
    problem.fix += fmt::format(" `panal service logs --tail 20 {}` shows the task's output.", name_);
  }

  bool can_roll_back() const {
    return service_.previous && !is_rolling_back(service_) && !is_rollback_broken(store_, service_);
  }

  // A global service has no task that could show that no node is eligible.
  std::optional<Problem> check_global_placement() {
    if (service_.spec.mode != ServiceMode::kGlobal || !verdict_.slots.empty() ||
        verdict_.workload.reason != WorkloadReason::kNoNode)
      return std::nullopt;
    const TaskSpec& spec = service_.spec.task;
    WallTime since = service_.meta.updated;
    for (const auto& [id, node] : store_.nodes) {
      if (!satisfies_placement(spec, node)) continue;
      const bool is_expected = node.state != NodeState::kDown || is_in_restart_grace(node, now_);
      if (is_expected && node.spec.availability == Availability::kActive) return std::nullopt;
      since = std::max(since, node.meta.updated);
    }
    if (!has_elapsed(now_, since, kNodelessGrace)) return std::nullopt;

    Problem problem{.kind = ProblemKind::kServiceTasks,
                    .message = fmt::format("The service {} runs no tasks: {}.", service_.spec.name,
                                           verdict_.workload.message),
                    .fix = "Change the service's requirements, or make a node meet them.",
                    .commands = {"panal node ls"},
                    .object = "service/" + service_.spec.name,
                    .since = since,
                    .subject = ProblemSubject::service(service_.meta.id),
                    .caused_by = find_absent_nodes(store_, spec)};
    problem.extent = ProblemExtent::kTotal;
    ClusterTask unplaced;
    unplaced.service_id = service_.meta.id;
    unplaced.service_name = service_.spec.name;
    unplaced.spec_version = service_.spec_version;
    unplaced.spec = spec;
    unplaced.status.wait_reason = WaitReason::kNoNode;
    add_scheduling_fix(unplaced, problem);
    return problem;
  }

  // Returns a task of the new spec for which there is no node, while an older task runs in its place.
  const ClusterTask* find_blocked_replacement() {
    for (const ClusterTask* task : verdict_.update.blocked)
      if (const auto pending = diagnoser_.explain(*task); pending && pending->code == PendingCode::kNoNode)
        return task;
    return nullptr;
  }

  // Returns the nodes and disks that keep the slot from serving.
  ProblemCauses find_slot_causes(const SlotState& slot) {
    const SlotFault& fault = slot.fault;
    const ClusterTask& task = *fault.task;
    if (fault.reason == SlotFault::Reason::kNodeDown && is_node_down(store_, task.node_id))
      return {ProblemSubject::node(task.node_id)};
    if (full_disks_.contains(task.node_id) && fault.reason != SlotFault::Reason::kPending)
      return {ProblemSubject::disk(task.node_id)};
    // A task of a global service is bound to its node, so no other node could take it.
    if (fault.reason != SlotFault::Reason::kPending || !task.node_id.empty()) return {};
    if (slot.previous && is_current_task(service_, *slot.previous) &&
        is_node_down(store_, slot.previous->node_id))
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
    for (const SlotState& slot : verdict_.slots) {
      if (!slot.fault) continue;
      ProblemCauses causes = find_slot_causes(slot);
      if (causes.empty()) return {};
      all.merge(causes);
    }
    return all;
  }

  // `summary` is the start of the message.
  Problem describe_fault(const std::string& summary) {
    const SlotFault& fault = verdict_.fault;
    const ClusterTask& task = *fault.task;
    Problem problem{
        .message = fmt::format("{}: {}.", summary, describe_slot_fault(fault)),
        .fix = "Find the cause in its tasks and their output, and update the service.",
        .commands = {"panal service ps --no-trunc " + name_, "panal service logs --tail 20 " + name_},
        .object = "service/" + service_.spec.name,
        .since = task.status.time,
        .subject = ProblemSubject::service(service_.meta.id),
        .caused_by = find_causes_of_all_slots()};
    if (const auto data = find_awaited_data(task))
      wait_for_data(*data, task.spec, problem);
    else if (fault.reason == SlotFault::Reason::kPending)
      add_scheduling_fix(task, problem);
    else if (fault.reason == SlotFault::Reason::kNodeDown)
      wait_for_node(*store_.node(task.node_id), problem);
    else if (fault.reason == SlotFault::Reason::kSlow)
      problem.fix =
          "A large image or a slow start may only need more time. Otherwise, find the cause in its tasks.";

    problem.caused_by.merge(find_volume_causes(store_, service_.spec.task));
    // During an update, tasks with the earlier image could still serve, so their loss is news.
    if (!has_unfinished_update(service_))
      problem.caused_by.insert(ProblemSubject::image(service_.spec.task.container.image));
    return problem;
  }

  void wait_for_node(const Node& node, Problem& problem) const {
    problem.node = display_name(node);
    problem.fix = fmt::format("Start the node {}, or let the service run on another.", problem.node);
    problem.commands.clear();
    problem.remedy = Remedy::kStartNode;
  }

  // Returns the data for which the task waits, unless its node only lacks something that the task needs.
  std::optional<VolumeLocation> find_awaited_data(const ClusterTask& task) const {
    if (!is_task_blocked(task) || task.status.wait_reason != WaitReason::kVolume ||
        !cluster_volume_names(store_, task.spec).empty())
      return std::nullopt;
    for (const std::string& name : local_data_names(store_, task))
      if (auto data = find_local_volume(store_, name, task.service_name);
          data && (!data->node || data->has_rejoined || !is_schedulable(*data->node) ||
                   !satisfies_constraints(task.spec, *data->node)))
        return data;
    return std::nullopt;
  }

  void wait_for_data(const VolumeLocation& data, const TaskSpec& spec, Problem& problem) const {
    const std::string what = describe_local_data(data.volume);
    problem.commands.clear();
    problem.remedy = Remedy::kManual;
    if (!data.node || data.has_rejoined || data.node->down_cause != DownCause::kNone) {
      problem.fix = fmt::format(
          "Let the machine {0} join again with the {1}, or restore it with `panal backup restore --node {0} "
          "--to-node NEW`.",
          data.hostname, what);
    } else if (!satisfies_constraints(spec, *data.node)) {
      problem.fix = fmt::format("Let the service's constraints allow the node {}, which has the {}.",
                                data.hostname, what);
    } else if (data.node->state != NodeState::kReady) {
      wait_for_node(*data.node, problem);
      problem.fix = fmt::format("Start the node {}, which has the {}.", data.hostname, what);
    } else {
      problem.node = data.hostname;
      problem.fix = fmt::format("Activate the node {}, which has the {}.", data.hostname, what);
      problem.commands = {"panal node update --availability active " + data.node->meta.id};
      problem.remedy = Remedy::kRun;
    }
    problem.fix += fmt::format(" Only to start the service without that data, run `{}`.",
                               command_to_leave_data(service_));
  }

  // Returns an empty string unless the task is too large for every node that satisfies its placement.
  std::string describe_oversize(const TaskSpec& spec) const {
    const Node* largest = nullptr;
    for (const auto& [id, node] : store_.nodes) {
      if (!satisfies_placement(spec, node)) continue;
      if (!exceeds_node(spec, node)) return {};
      if (!largest || node.description.memory_bytes > largest->description.memory_bytes) largest = &node;
    }
    if (!largest) return {};
    if (spec.reservations.memory_bytes > largest->description.memory_bytes)
      return fmt::format("Each task reserves {} MiB of memory, but the largest node has {} MiB.",
                         spec.reservations.memory_bytes >> 20, largest->description.memory_bytes >> 20);
    return fmt::format("Each task reserves {} CPUs, but no node with enough memory has as many.",
                       static_cast<double>(spec.reservations.nano_cpus) / 1e9);
  }

  // `problem` must have only the causes of the slots.
  void add_scheduling_fix(const ClusterTask& task, Problem& problem) {
    const auto pending = diagnoser_.explain(task);
    if (!pending) return;
    if (const std::string oversize = describe_oversize(task.spec); !oversize.empty()) {
      problem.fix = oversize +
                    " Lower the reservation to what the program needs: `resources.reservations` in a file, "
                    "or --reserve-memory and --reserve-cpu.";
      problem.commands = {"panal service inspect --pretty " + name_};
      return;
    }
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
  const ServiceVerdict verdict_;
  std::optional<ProblemCauses> pending_causes_;  // computed once for all pending tasks
};

}  // namespace

void check_services(const Store& store, WallTime now, DoctorReport& report) {
  PendingDiagnoser diagnoser(store, now);
  const std::set<std::string> full_disks = find_full_disks(report);
  for (const auto& [id, service] : store.services) {
    const bool is_global = service.spec.mode == ServiceMode::kGlobal;
    if (!is_global && !service.update && store.indexes.tasks_by_service(id).empty()) continue;
    if (is_run_withheld(service)) continue;
    ServiceCheck check(store, now, diagnoser, full_disks, service);
    std::optional<Problem> of_tasks = is_job(service.spec.mode) ? check.check_job() : check.check_tasks();
    std::optional<Problem> of_update = check.check_update();
    if (of_update) of_update->caused_by = check.find_update_causes(of_tasks);
    for (std::optional<Problem>* problem : {&of_tasks, &of_update}) {
      if (!*problem) continue;
      if ((*problem)->remedy != Remedy::kWait && (*problem)->remedy != Remedy::kStartNode)
        advise_on_stack_file(service, **problem);
      report.problems.push_back(std::move(**problem));
    }
  }
}

}  // namespace panal
