#include "swarm/orchestrator/spec_change.h"

#include <algorithm>

#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/policies.h"

namespace panal {

bool produce_same_tasks(const TaskSpec& a, const std::vector<PortConfig>& a_ports, const TaskSpec& b,
                        const std::vector<PortConfig>& b_ports) {
  // Ingress ports are routed outside the task, which only needs to be on the ingress network.
  const auto host_ports = [](const std::vector<PortConfig>& ports) {
    std::vector<PortConfig> out;
    std::ranges::copy_if(ports, std::back_inserter(out),
                         [](const PortConfig& port) { return port.mode == PublishMode::kHost; });
    return out;
  };
  const auto has_ingress = [](const std::vector<PortConfig>& ports) {
    return std::ranges::any_of(ports,
                               [](const PortConfig& port) { return port.mode == PublishMode::kIngress; });
  };
  return a == b && has_ingress(a_ports) == has_ingress(b_ports) && host_ports(a_ports) == host_ports(b_ports);
}

bool task_matches_spec(const ClusterTask& task, const ServiceSpec& spec, const Node* node) {
  if (task.spec.placement == spec.task.placement)
    return produce_same_tasks(task.spec, task.ports, spec.task, spec.ports);
  // Ignore the changed placement if the task has no node yet, or if its node satisfies it.
  TaskSpec with_placement = task.spec;
  with_placement.placement = spec.task.placement;
  return (!node || satisfies_placement(with_placement, *node)) &&
         produce_same_tasks(with_placement, task.ports, spec.task, spec.ports);
}

void apply_task_status(ClusterTask& task, TaskStatus status, WallTime now) {
  // A manager of an older release may have recorded the start without setting `started_at`.
  if (task.started_at == WallTime{} && is_running_healthy(task)) task.started_at = task.status.time;
  task.status = std::move(status);
  task.status.time = now;
  // `started_at` is set once, when the task first becomes healthy or ends before that.
  if (task.started_at != WallTime{} || !(is_running_healthy(task) || is_terminal(task.status.state))) return;
  task.started_at = now;
  // The update delay counts from `first_started_at`, which a restarted task inherits. It is set only while
  // the task's verdict is pending, and not if the task was stopped before it ran, so that its successor sets
  // it.
  if (task.first_started_at == WallTime{} && task.verdict == Verdict::kPending &&
      (is_running_healthy(task) || has_self_terminated(task)))
    task.first_started_at = now;
}

// Turns autoscaling on or off for a new spec, and sets the initial replica count. A count that equals the
// autoscaler's or the one in the old spec is not a request to scale, because clients and stack files resend
// it.
static void init_autoscaling(Service& service, ServiceSpec& next) {
  const auto policy = autoscale_policy(next);
  const uint64_t current = desired_replicas(service);
  const bool is_unchanged = next.replicas == current || next.replicas == service.spec.replicas;
  uint64_t requested = next.replicas;
  // An autoscaled service then keeps both the autoscaler's count and the count in its spec.
  if (policy && service.scaled_replicas != 0 && is_unchanged) {
    requested = current;
    next.replicas = service.spec.replicas;
  }
  // The count 0 turns autoscaling off, so that the replicas of the spec apply.
  service.scaled_replicas = policy ? std::clamp(requested, policy->min_replicas, policy->max_replicas) : 0;
}

// Starts the schedule at `now` after a spec was written, unless the schedule is the same as in `before`.
static void init_schedule(Service& service, const ServiceSpec* before, WallTime now) {
  const std::string schedule = schedule_label(service.spec);
  if (schedule.empty())
    service.schedule_cursor = {};
  else if (!before || schedule_label(*before) != schedule)
    service.schedule_cursor = now;
}

void start_job_run(Service& job, WallTime now) {
  if (job.last_run != WallTime{}) ++job.spec_version;  // the first run uses the initial version
  job.last_run = now;
}

void withhold_run(Service& service) {
  if (!is_job(service.spec.mode)) {
    service.withheld_version = service.spec_version;
    service.update.reset();
  } else if (!has_schedule(service.spec)) {
    service.last_run = {};
  }
}

void set_initial_spec(Service& service, ServiceSpec spec, WallTime now) {
  init_autoscaling(service, spec);
  service.spec = std::move(spec);
  service.spec_version = 1;
  init_schedule(service, nullptr, now);
  if (is_job(service.spec.mode) && !has_schedule(service.spec)) service.last_run = now;
}

// Starts the next iteration of a job after its spec has changed, unless it waits for its schedule. The job
// already has its new spec, and `previous` is the one that it replaced.
static void apply_job_update(Service& job, bool is_rollback, WallTime now) {
  init_schedule(job, &*job.previous, now);
  const bool forced = !is_rollback && job.spec.task.force_update != job.previous->task.force_update;
  // A scheduled job runs outside its schedule only on --force. Any update runs an unscheduled job again.
  if (has_schedule(job.spec)) {
    if (forced) start_job_run(job, now);
    return;
  }
  ++job.spec_version;
  job.last_run = now;
}

// Starts an update or a rollback towards the service's current spec version, with new counters.
static void start_rollout(Service& service, UpdateState state, std::string message, WallTime started) {
  service.update = UpdateStatus{.state = state,
                                .message = std::move(message),
                                .started = started,
                                .target_version = service.spec_version};
}

static void note_image_change(Service& service, const ServiceSpec& next, SpecChange change) {
  constexpr size_t kMaxRejectedImages = 10;
  std::vector<std::string>& rejected = service.rejected_images;
  if (change == SpecChange::kRollback) rejected.push_back(service.spec.task.container.image);
  std::erase(rejected, next.task.container.image);
  if (rejected.size() > kMaxRejectedImages) rejected.erase(rejected.begin());
}

void change_spec(Service& service, ServiceSpec next, SpecChange change, WallTime now) {
  const bool is_rollback = change == SpecChange::kRollback;
  const bool replaces_tasks =
      !produce_same_tasks(service.spec.task, service.spec.ports, next.task, next.ports);
  const bool is_unfinished = has_unfinished_update(service);

  if (next.replicas != service.spec.replicas) service.withheld_version = 0;
  note_image_change(service, next, change);
  init_autoscaling(service, next);  // This may change next.replicas.
  ServiceSpec before = std::exchange(service.spec, std::move(next));
  // A change that keeps the tasks, such as scaling, does not become the rollback target of an unfinished
  // update.
  if (is_rollback) {
    // The registry credentials belong to a spec, so they are rolled back with it.
    std::swap(service.registry_auth, service.previous_auth);
    service.previous = std::move(before);
  } else if (replaces_tasks || !is_unfinished) {
    service.previous_auth = service.registry_auth;
    service.previous = std::move(before);
  }
  if (is_job(service.spec.mode)) return apply_job_update(service, is_rollback, now);

  if (replaces_tasks) ++service.spec_version;
  if (is_rollback) {
    start_rollout(service, UpdateState::kRollbackStarted, "manually requested rollback", now);
  } else if (!replaces_tasks && !is_unfinished) {
    service.update.reset();  // There is nothing to roll out.
  } else if (!replaces_tasks && is_rolling_back(service)) {
    // An active rollback continues, and a paused one resumes.
    const UpdateStatus earlier = *service.update;
    start_rollout(service, UpdateState::kRollbackStarted, earlier.message, now);
    service.update->wait = earlier.wait;
    service.update->is_obstacle_rollback = earlier.is_obstacle_rollback;
  } else {
    start_rollout(service, UpdateState::kUpdating, "update in progress", now);
  }
}

void roll_back_service(Service& service, std::string reason, WallTime now) {
  note_image_change(service, *service.previous, SpecChange::kRollback);
  init_autoscaling(service, *service.previous);
  service.spec = std::move(*service.previous);
  service.previous.reset();
  service.registry_auth = std::exchange(service.previous_auth, "");
  ++service.spec_version;
  const WallTime started = service.update ? service.update->started : now;
  start_rollout(service, UpdateState::kRollbackStarted, std::move(reason), started);
}

}  // namespace panal
