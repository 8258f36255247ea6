#include "sim/policies/policy_checker.h"

#include "sim/services/specs.h"
#include "swarm/spec/policies.h"

namespace panal::sim {

void add_random_policies(ServiceSpec& spec, Random& random) {
  if (is_job(spec.mode) && random.chance(0.5))
    spec.labels[kScheduleLabel] = random.chance(0.5) ? "* * * * *" : "* * * * * running=replace";
  if (is_job(spec.mode)) return;
  if (random.chance(0.2)) {
    spec.labels[kFollowTagLabel] = Registry::kFollowPolicy;
    spec.task.container.image = Registry::random_image(random);
  }
  if (spec.mode != ServiceMode::kReplicated) return;
  if (random.chance(0.4)) spec.labels[kRebalanceLabel] = "yes after=1s";
  if (random.chance(0.2)) spec.labels[kAutoscaleLabel] = "1..5 cpu=50% up=2s down=5s";
}

// ---- Scheduled jobs

void ScheduleChecker::before(const Store& store, const Command& command) {
  due_.clear();
  for (const auto& change : command.changes) {
    const auto* next = change.object ? std::get_if<Service>(&*change.object) : nullptr;
    const Service* old = next ? store.service(change.id) : nullptr;
    if (!old || !has_schedule(old->spec) || !has_schedule(next->spec)) continue;
    const bool forced = old->spec.task.force_update != next->spec.task.force_update;
    if (!forced && old->last_run != next->last_run) due_.push_back(*next);
  }
}

void ScheduleChecker::after() {
  if (!world_.manager_clocks_accurate) return;
  for (const Service& job : due_) {
    const auto minute = std::chrono::floor<std::chrono::minutes>(job.last_run).time_since_epoch().count();
    if (!runs_.insert({job.meta.id, minute}).second)
      world_.violate("job " + job.spec.name + " runs twice at " + rfc3339(job.last_run));
  }
}

// ---- All policies

void PolicyChecker::before(const Store& store, const Command& command) {
  schedules_.before(store, command);
  secrets_.before(store, command);
  managers_.before(store, command);
  moves_.before(store, command);
  quiescence_.before(store, command);
}

void PolicyChecker::after(const Store& store) {
  schedules_.after();
  secrets_.after(store);
  moves_.after(store);
}

// A rebalance waits for such a task, even if an older task keeps serving in its slot.
static bool has_unschedulable_task(const Store& store, const Service& service) {
  return std::ranges::any_of(store.indexes.tasks_by_service(service.meta.id), [&](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    return task.desired_state == TaskState::kRunning && task.status.state == TaskState::kPending &&
           task.status.wait_reason != WaitReason::kNone && task.replaces.empty();
  });
}

// A rebalance also waits for an update, which may itself wait for a device or a node.
static bool has_blocked_update(const Service& service) {
  return service.update && service.update->completed == WallTime{} && service.update->wait;
}

static std::string explain_unmet_service_policies(const SimWorld& world, const Store& store,
                                                  const Service& service) {
  if (world.demand.running(service.meta.id) < desired_replicas(service))
    return {};  // no node is eligible to run it
  if (service.rebalance && service.rebalance->completed == WallTime{} &&
      !has_unschedulable_task(store, service) && !has_blocked_update(service))
    return "service " + service.spec.name + " still spreads its tasks";
  if (auto reason = world.registry.explain_unconverged(service); !reason.empty()) return reason;
  return world.demand.explain_unconverged(service);
}

std::string explain_unmet_policies(const SimWorld& world, const Store& store) {
  for (const auto& [id, service] : store.services)
    if (auto reason =
            runs_indefinitely(service.spec) ? explain_unmet_service_policies(world, store, service) : "";
        !reason.empty())
      return reason;
  return explain_missing_managers(store);
}

}  // namespace panal::sim
