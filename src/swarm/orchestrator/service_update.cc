#include "swarm/orchestrator/service_update.h"

#include <algorithm>

#include "swarm/orchestrator/service_slots.h"
#include "swarm/policy/autoscaler.h"
#include "swarm/policy/job_schedule.h"
#include "swarm/scheduler/scheduler.h"

namespace panal {

bool is_rolling_back(const Service& service) {
  return service.update && service.update->state.starts_with("rollback");
}

bool has_unfinished_update(const Service& service) {
  return service.update && service.update->completed == WallTime{};
}

UpdateConfig effective_update_config(const Service& service) {
  const auto& chosen = is_rolling_back(service) && has_unfinished_update(service) ? service.spec.rollback
                                                                                  : service.spec.update;
  UpdateConfig config = chosen.value_or(UpdateConfig{});
  if (config.monitor == 0) config.monitor = 5'000'000'000;
  return config;
}

bool is_singleton(const Service& service) {
  return service.spec.mode == ServiceMode::kReplicated && service.scaled_replicas == 0 &&
         service.spec.replicas == 1 && effective_update_config(service).order != "start-first";
}

// The upper bound keeps the period finite after the clock is set back.
bool is_in_restart_grace(const Node& node, WallTime now) {
  return node.restart_grace_until > now && node.restart_grace_until <= now + kDaemonRestartGrace;
}

bool is_running_healthy(const ClusterTask& task) {
  return task.status.state == TaskState::kRunning && task.status.healthy;
}

bool produce_same_tasks(const TaskSpec& a, const std::vector<PortConfig>& a_ports, const TaskSpec& b,
                        const std::vector<PortConfig>& b_ports) {
  const auto host_ports = [](const std::vector<PortConfig>& ports) {
    std::vector<PortConfig> out;
    std::ranges::copy_if(ports, std::back_inserter(out),
                         [](const PortConfig& port) { return port.mode == "host"; });
    return out;
  };
  const auto has_ingress = [](const std::vector<PortConfig>& ports) {
    return std::ranges::any_of(ports, [](const PortConfig& port) { return port.mode == "ingress"; });
  };
  return a == b && has_ingress(a_ports) == has_ingress(b_ports) && host_ports(a_ports) == host_ports(b_ports);
}

bool ran_longer_than(const ClusterTask& task, int64_t nanoseconds) {
  return task.started_at != WallTime{} && task.status.time - task.started_at > Duration(nanoseconds);
}

bool task_matches_spec(const ClusterTask& task, const ServiceSpec& spec, const Node* node) {
  if (task.spec.placement == spec.task.placement)
    return produce_same_tasks(task.spec, task.ports, spec.task, spec.ports);
  TaskSpec with_placement = task.spec;
  with_placement.placement = spec.task.placement;
  return (!node || satisfies_placement(with_placement, *node)) &&
         produce_same_tasks(with_placement, task.ports, spec.task, spec.ports);
}

void apply_task_status(ClusterTask& task, TaskStatus status, WallTime now) {
  // an older manager did not set it
  if (task.started_at == WallTime{} && is_running_healthy(task)) task.started_at = task.status.time;
  task.status = std::move(status);
  task.status.time = now;
  if (task.started_at != WallTime{} || !(is_running_healthy(task) || is_terminal(task.status.state))) return;
  task.started_at = now;
  // A task that was stopped before it ran leaves the update step to its successor.
  if (task.first_started_at == WallTime{} && task.verdict == Verdict::kPending &&
      (is_running_healthy(task) || has_self_terminated(task)))
    task.first_started_at = now;
}

void set_initial_spec(Service& service, ServiceSpec spec, WallTime now) {
  init_autoscaling(service, spec);
  service.spec = std::move(spec);
  service.spec_version = 1;
  init_schedule(service, nullptr, now);
  if (is_job(service.spec.mode) && !has_schedule(service.spec)) service.last_run = now;
}

// The job already has its new spec, and `previous` is the one that it replaced.
static void apply_job_update(Service& job, bool is_rollback, WallTime now) {
  init_schedule(job, &*job.previous, now);
  const bool forced = !is_rollback && job.spec.task.force_update != job.previous->task.force_update;
  if (has_schedule(job.spec)) {
    if (forced) start_job_run(job, now);
    return;
  }
  ++job.spec_version;
  job.last_run = now;
}

void change_spec(Service& service, ServiceSpec next, bool is_rollback, WallTime now) {
  const bool replaces_tasks =
                 !produce_same_tasks(service.spec.task, service.spec.ports, next.task, next.ports),
             is_unfinished = has_unfinished_update(service);
  init_autoscaling(service, next);
  ServiceSpec before = std::exchange(service.spec, std::move(next));
  if (is_rollback) {
    std::swap(service.registry_auth, service.previous_auth);
    service.previous = std::move(before);
  } else if (replaces_tasks ||
             !is_unfinished) {  // otherwise a rollback must still undo the update in progress
    service.previous_auth = service.registry_auth;
    service.previous = std::move(before);
  }
  if (is_job(service.spec.mode)) return apply_job_update(service, is_rollback, now);
  service.spec_version += replaces_tasks;
  if (is_rollback) {
    service.update =
        UpdateStatus{"rollback_started", "manually requested rollback", now, {}, service.spec_version};
  } else if (replaces_tasks) {
    service.update = UpdateStatus{"updating", "update in progress", now, {}, service.spec_version};
  } else if (!is_unfinished) {
    service.update = std::nullopt;
  } else {  // an active update continues and a paused one resumes, with new counters
    const bool was_rolling_back = is_rolling_back(service);
    service.update = UpdateStatus{was_rolling_back ? "rollback_started" : "updating",
                                  was_rolling_back ? service.update->message : "update in progress",
                                  now,
                                  {},
                                  service.spec_version};
  }
}

void roll_back_service(Service& service, std::string reason, WallTime now) {
  init_autoscaling(service, *service.previous);
  service.spec = std::move(*service.previous);
  service.previous.reset();
  service.registry_auth = std::exchange(service.previous_auth, "");
  ++service.spec_version;
  const WallTime started = service.update ? service.update->started : now;
  service.update = UpdateStatus{"rollback_started", std::move(reason), started, {}, service.spec_version};
}

}  // namespace panal
