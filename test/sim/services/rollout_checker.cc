#include "sim/services/rollout_checker.h"

#include <algorithm>

#include "swarm/scheduler/scheduler.h"

namespace panal::sim {

static constexpr int64_t kDefaultMonitor = 5'000'000'000;

static std::string slot_of(const ClusterTask& task) {
  return task.slot ? std::to_string(task.slot) : task.node_id;
}
static bool is_desired(const ClusterTask& task) { return task.desired_state <= TaskState::kRunning; }
static bool is_healthy(const ClusterTask& task) {
  return task.status.state == TaskState::kRunning && task.status.healthy;
}
static bool has_exited(const ClusterTask& task) {
  const TaskState state = task.status.state;
  return state == TaskState::kComplete || state == TaskState::kFailed || state == TaskState::kRejected;
}

static bool waits_for_devices(const ClusterTask& task) {
  return task.status.state == TaskState::kPending && task.status.wait_reason == WaitReason::kDevice;
}

static bool is_rollback(const Service& service) {
  return service.update && service.update->state.name().starts_with("rollback");
}
static bool is_in_progress(const Service& service) {
  return service.update && (service.update->state == UpdateState::kUpdating ||
                            service.update->state == UpdateState::kRollbackStarted);
}
static bool has_open_rollout(const Service& service) {
  return service.update && service.update->completed == WallTime{} && !is_job(service.spec.mode);
}

bool accepts_tasks(const Node* node, const TaskSpec& spec) {
  return node && node->state == NodeState::kReady && node->spec.availability == Availability::kActive &&
         satisfies_placement(spec, *node);
}

bool is_waiting_for_node(const Service& service) { return is_in_progress(service) && service.update->wait; }

// ---- Before a write

RolloutChecker::View RolloutChecker::make_view(const Store& store, const Service& service) {
  View view{service,
            (is_rollback(service) ? service.spec.rollback : service.spec.update).value_or(UpdateConfig{})};
  if (view.config.monitor == 0) view.config.monitor = kDefaultMonitor;
  std::map<std::string, const ClusterTask*> last;
  std::set<std::string> held;
  for (const auto& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask& task = *store.task(id);
    const std::string name = slot_of(task);
    const ClusterTask*& newest = last[name];
    if (!newest || task.meta.create_index >= newest->meta.create_index) newest = &task;
    if (task.desired_state == TaskState::kRemove) continue;
    SlotView& slot = view.slots[name];
    if (is_desired(task) || !is_terminal(task.status.state)) held.insert(name);
    if (task.spec_version == service.spec_version) {
      slot.has_current_task = true;
      if (task.verdict == Verdict::kPending) view.unevaluated.insert(id);
      continue;
    }
    slot.older.insert(id);
    const Node* node = store.node(task.node_id);
    const bool is_eligible =
        accepts_tasks(node, task.spec) && (task.slot || accepts_tasks(node, service.spec.task));
    if (is_eligible && is_desired(task) && task.serving && is_healthy(task)) slot.serving.insert(id);
  }
  for (const auto& [name, task] : last)
    if (task->desired_state != TaskState::kRemove) held.insert(name);
  view.is_scaling_down =
      service.spec.mode == ServiceMode::kReplicated && held.size() > desired_replicas(service);
  return view;
}

// Whether a user or the tag follower changes the spec. A rebalance request does not.
static bool gets_new_spec(const Store& store, const Command& command, const std::string& service_id) {
  const Service* old = store.service(service_id);
  return std::ranges::any_of(command.changes, [&](const Change& change) {
    const auto* next = change.object ? std::get_if<Service>(&*change.object) : nullptr;
    if (change.id != service_id || !old || !next) return change.id == service_id && !command.base_index;
    const auto requested_at = [](const Service& service) {
      return service.rebalance ? service.rebalance->started : WallTime{};
    };
    return command.base_index && !command.transition ? next->followed_digest != old->followed_digest
                                                     : requested_at(*next) == requested_at(*old);
  });
}

void RolloutChecker::before(const Store& store, const Command& command) {
  views_.clear();
  respecified_.clear();
  std::set<std::string> services;
  for (const auto& change : command.changes) {
    if (change.kind == Kind::kService) services.insert(change.id);
    const auto* task = change.kind == Kind::kTask ? store.task(change.id) : nullptr;
    const auto* next = change.object ? std::get_if<ClusterTask>(&*change.object) : nullptr;
    if (task || next) services.insert((task ? task : next)->service_id);
  }
  for (const auto& id : services) {
    const Service* service = store.service(id);
    if (gets_new_spec(store, command, id))
      respecified_.insert(id);
    else if (service && has_open_rollout(*service))
      views_.emplace(id, make_view(store, *service));
  }
}

// ---- After a write

void RolloutChecker::after(const Store& store, const Command& command) {
  for (const auto& id : respecified_) rollouts_.erase(id);  // its counters start again
  for (const auto& [id, view] : views_) {
    const Service* current = store.service(id);
    if (!current) {
      rollouts_.erase(id);
      continue;
    }
    Rollout& rollout = rollouts_[id];
    check_verdicts(store, view, rollout, command.time);
    check_failure_action(*current, view, rollout);
    if (current->spec_version == view.service.spec_version)
      check_steps(store, view, rollout, command.time);
    else
      rollouts_.erase(id);
  }
  views_.clear();
}

// A task passes if it stays healthy for `monitor`, or exits successfully and is not meant to restart.
void RolloutChecker::check_verdicts(const Store& store, const View& view, Rollout& rollout,
                                    WallTime written) {
  const Duration monitor(view.config.monitor);
  for (const auto& id : view.unevaluated) {
    const ClusterTask* task = store.task(id);
    if (!task || task->verdict == Verdict::kPending) continue;
    const bool has_started = task->started_at != WallTime{};
    const bool outlived_monitor = has_started && task->status.time - task->started_at > monitor;
    const bool completed_normally = task->status.state == TaskState::kComplete &&
                                    view.service.spec.task.restart.condition != RestartCondition::kAny;
    const bool failed = has_exited(*task) && !outlived_monitor && !completed_normally;
    const bool ran =
        is_healthy(*task) && (!world_.manager_clocks_accurate || written - task->started_at >= monitor);
    const bool passed = ran || (has_exited(*task) && (outlived_monitor || completed_normally));
    rollout.failures += task->verdict == Verdict::kFailed;
    if (task->verdict == Verdict::kFailed ? !failed : !passed)
      world_.violate("task " + id + " of " + task->service_name + " is " +
                     std::string(name_of(task->status.state)) + " and counts as " +
                     std::string(name_of(task->verdict)));
  }
}

// A rollout must pause or roll back if and only if more tasks have failed than `max_failure_ratio` allows.
// One that has said that it waits for a node may do so, too.
void RolloutChecker::check_failure_action(const Service& current, const View& view, const Rollout& rollout) {
  if (!is_in_progress(view.service) || !current.update) return;
  const bool rolled_back = current.spec_version != view.service.spec_version;
  const uint64_t slots = (rolled_back ? view.service : current).update->slot_count;
  if (slots == 0) return;
  const auto& action = view.config.failure_action;
  const bool stops = rolled_back || current.update->state.name().ends_with("paused");
  const bool too_many =
      action != FailureAction::kContinue &&
      static_cast<double>(rollout.failures) > view.config.max_failure_ratio * static_cast<double>(slots);
  const std::string prefix = "the rollout of " + current.spec.name + " (" +
                             view.service.update->state.name() + ", now " + current.update->state.name() +
                             ", on failure " + action.name() + ") after " + std::to_string(rollout.failures) +
                             " failures in " + std::to_string(slots) + " slots";
  const bool is_blocked = is_waiting_for_node(view.service) && action != FailureAction::kContinue;
  if (stops ? !too_many && !is_blocked : too_many)
    world_.violate(prefix + (stops ? " has stopped" : " goes on"));
  if (rolled_back && (action != FailureAction::kRollback || is_rollback(view.service)))
    world_.violate(prefix + " goes back");
  if (!rolled_back && current.update->failures != rollout.failures)
    world_.violate(prefix + " says that " + std::to_string(current.update->failures) + " have failed");
}

bool RolloutChecker::is_step_open(const Store& store, const View& view, const std::string& slot,
                                  const std::optional<WallTime>& ended, WallTime written) const {
  const Duration delay(view.config.delay);
  if (ended && (!world_.manager_clocks_accurate || written - *ended >= delay)) return false;
  return view.service.spec.mode != ServiceMode::kGlobal ||
         accepts_tasks(store.node(slot), view.service.spec.task);
}

void RolloutChecker::check_order(const Store& store, const View& view, const std::string& name,
                                 const SlotView& slot) {
  const bool start_first = view.config.order == UpdateOrder::kStartFirst;
  const std::string prefix = "slot " + name + " of " + view.service.spec.name + ": ";
  if (!start_first && slot.has_current_task)
    world_.violate(prefix + "the new task exists before the old one is stopped");
  if (!start_first || !slot.serving.empty()) return;
  const bool yields_devices = std::ranges::any_of(
      slot.older, [&](const std::string& id) { return !store.task(id)->devices.empty(); });
  for (const auto& id : store.indexes.tasks_by_service(view.service.meta.id)) {
    const ClusterTask& task = *store.task(id);
    const bool keeps_serving = is_desired(task) && task.serving;  // even on a node that accepts no new tasks
    // The old task gives way if the new one waits for its devices, on any node or on the node of its volume.
    if (slot_of(task) == name && is_desired(task) && task.spec_version == view.service.spec_version &&
        waits_for_devices(task) && yields_devices)
      return;
    if (slot_of(task) == name && is_healthy(task) &&
        (keeps_serving || task.spec_version == view.service.spec_version))
      return;
  }
  world_.violate(prefix + "the old task has to go before the new one runs");
}

void RolloutChecker::check_steps(const Store& store, const View& view, Rollout& rollout, WallTime written) {
  const Service& current = *store.service(view.service.meta.id);
  const View next = make_view(store, current);
  bool begins = false;
  for (const auto& [name, slot] : view.slots) {
    const auto found = next.slots.find(name);
    const SlotView after_write = found == next.slots.end() ? SlotView{} : found->second;
    const auto was_kept = [&](const std::string& id) {  // it already satisfies the new version
      const ClusterTask* task = store.task(id);
      return task && task->spec_version == current.spec_version;
    };
    if (view.is_scaling_down || slot.serving.empty() || std::ranges::any_of(slot.older, was_kept)) continue;
    const auto was_stopped = [&](const std::string& id) {  // it did not exit or go down with its node
      const ClusterTask* task = store.task(id);
      return !task || (is_healthy(*task) && !(task->serving && is_desired(*task)));
    };
    const bool is_stopping = after_write.serving.empty() && std::ranges::any_of(slot.serving, was_stopped);
    if (slot.has_current_task && is_stopping && view.config.order == UpdateOrder::kStartFirst)
      check_order(store, view, name, after_write);
    if (slot.has_current_task || (!is_stopping && !after_write.has_current_task)) continue;
    check_order(store, view, name, after_write);
    const auto accepts = [&](const auto& entry) { return accepts_tasks(&entry.second, current.spec.task); };
    if (is_stopping && std::ranges::none_of(store.nodes, accepts))
      world_.violate("slot " + name + " of " + current.spec.name +
                     " stops a healthy task, although no node can run its replacement");
    if (!is_in_progress(view.service) || !is_in_progress(current))
      world_.violate("slot " + name + " of " + current.spec.name + " has its turn while the rollout is " +
                     current.update->state.name());
    rollout.steps[name].reset();
    begins = true;
  }
  for (const auto& id : store.indexes.tasks_by_service(current.meta.id)) {
    const ClusterTask& task = *store.task(id);
    const auto step = rollout.steps.find(slot_of(task));
    if (step != rollout.steps.end() && !step->second && task.spec_version == current.spec_version &&
        (is_healthy(task) || has_exited(task)))
      step->second = written;
  }
  std::erase_if(rollout.steps, [&](const auto& step) {
    const auto slot = next.slots.find(step.first);
    if (slot == next.slots.end()) return true;
    // The step was canceled if the old task is serving again.
    return !slot->second.has_current_task && !slot->second.serving.empty();
  });
  const auto open = std::ranges::count_if(rollout.steps, [&](const auto& step) {
    return is_step_open(store, view, step.first, step.second, written);
  });
  const uint64_t parallelism = view.config.parallelism;
  if (begins && parallelism > 0 && static_cast<uint64_t>(open) > parallelism)
    world_.violate(std::to_string(open) + " slots of " + current.spec.name + " have their turn at once, of " +
                   std::to_string(parallelism));
}

}  // namespace panal::sim
