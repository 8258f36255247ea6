#include "agent/worker.h"

#include <algorithm>

#include "agent/volumes/access.h"
#include "base/log.h"
#include "model/exclusive_resources.h"

namespace panal {

static constexpr Duration kReleasePollInterval = 200ms;
// A shorter wait for a volume is routine, and is not shown.
static constexpr Duration kVolumeWaitNoticeDelay = 2s;

std::vector<std::pair<std::string, TaskStatus>> Worker::statuses() const {
  std::vector<std::pair<std::string, TaskStatus>> statuses;
  statuses.reserve(tasks_.size());
  for (const auto& [id, local] : tasks_) statuses.emplace_back(id, local->status);
  for (const auto& [id, status] : attachments_)
    // An attachment that is still kAssigned has made no progress to report.
    if (status.state != TaskState::kAssigned) statuses.emplace_back(id, status);
  return statuses;
}

std::vector<std::pair<std::string, TaskUsage>> Worker::usage() {
  std::vector<std::pair<std::string, TaskUsage>> reports;
  for (const auto& [id, local] : tasks_) {
    if (!local->task.reports_usage || local->status.state != TaskState::kRunning) continue;
    auto used = executor_.usage(local->container_id);
    if (!used) continue;
    if (local->task.reports_requests) used->requests = executor_.request_count(local->container_id);
    reports.emplace_back(id, *used);
  }
  return reports;
}

bool Worker::has_running_containers() const {
  return std::ranges::any_of(
      tasks_, [this](const auto& entry) { return stage_of(*entry.second) == Executor::Stage::kRunning; });
}

void Worker::on_volumes_changed() {
  for (const auto& [id, local] : tasks_)
    if (!local->task.volumes.empty()) local->changed.notify(loop_);
}

// ---- Assignments

void Worker::assign(const Assignments& assignments) {
  const std::vector<ClusterTask>& tasks = assignments.tasks;
  const auto containers = executor_.task_containers();
  assign_attachments(tasks);

  tasks_with_service_.clear();
  for (const ClusterTask& task : tasks) tasks_with_service_.insert(task.meta.id);
  for (const auto& [task_id, service_id] : assignments.removed_service_tasks)
    tasks_with_service_.erase(task_id);

  std::set<std::string> assigned;
  for (const ClusterTask& task : tasks) {
    if (is_attachment(task)) continue;
    const std::string& id = task.meta.id;
    assigned.insert(id);
    const auto known = tasks_.find(id);
    const auto container = containers.find(id);
    const TaskPtr local = known != tasks_.end()
                              ? known->second
                              : add_task(task, container == containers.end() ? "" : container->second);
    update_task(*local, task);
  }

  for (auto it = tasks_.begin(); it != tasks_.end();) {
    if (assigned.contains(it->first)) {
      ++it;
      continue;
    }
    const TaskPtr local = it->second;
    it = tasks_.erase(it);
    unassign_task(local);
  }

  if (!std::exchange(orphans_removed_, true))
    for (const auto& [task_id, container_id] : containers)
      if (!assigned.contains(task_id)) scope_.spawn(remove_container(task_id, container_id));
}

// Starts to track a task, and runs it unless it has finished. `container_id` is empty unless the task already
// has a container, as after a restart of the daemon.
Worker::TaskPtr Worker::add_task(const ClusterTask& task, std::string container_id) {
  log::debug("task assigned", {{"task", task.meta.id}, {"service", task.service_name}});
  auto local = std::make_shared<LocalTask>();
  local->task = task;
  local->status = task.status;
  local->container_id = std::move(container_id);
  tasks_.emplace(task.meta.id, local);

  if (!is_terminal(task.status.state)) {
    local->has_coroutine = true;
    // Task states are ordered, and every desired state after kRunning asks the task to stop.
    local->should_run = task.desired_state <= TaskState::kRunning;
    scope_.spawn(run_task(local));
  } else if (stage_of(*local) == Executor::Stage::kRunning) {
    // The task has finished, but a power loss erased its container, and a leader that had not seen the exit
    // yet made this node start it again.
    scope_.spawn(stop_container(task.meta.id, local->container_id));
  }
  return local;
}

void Worker::update_task(LocalTask& local, const ClusterTask& task) {
  local.task = task;
  const bool should_run = task.desired_state <= TaskState::kRunning;
  if (std::exchange(local.should_run, should_run) != should_run) local.changed.notify(loop_);
  // A task that should no longer run must not wait for its image pull to finish.
  if (!should_run && local.has_coroutine) executor_.cancel_prepare(task.meta.id);
}

void Worker::unassign_task(const TaskPtr& local) {
  const std::string& id = local->task.meta.id;
  log::debug("task unassigned", {{"task", id}});
  local->should_run = false;
  local->is_unassigned = true;
  local->changed.notify(loop_);
  if (local->has_coroutine)
    executor_.cancel_prepare(id);  // run_task() removes the container.
  else
    scope_.spawn(remove_container(id, local->container_id));
}

// ---- The life of a task

// Takes a task to a terminal state, and then removes its container if the task is no longer assigned. If the
// agent stops first, it returns without reporting one.
Task<void> Worker::run_task(TaskPtr local) {
  // After a restart of the daemon, the container may already be running or have exited.
  const auto has_started = [&] { return stage_of(*local) != Executor::Stage::kNotStarted; };
  if (!has_started()) co_await prepare_and_start(local);
  if (!is_terminal(local->status.state) && has_started()) co_await wait_for_exit(local);
  if (stop_.is_cancelled()) co_return;

  // The task was shut down before its container started.
  if (!is_terminal(local->status.state)) set_status(*local, TaskState::kShutdown, "shutdown");
  local->has_coroutine = false;
  if (local->is_unassigned) co_await remove_container(local->task.meta.id, local->container_id);
}

Task<void> Worker::prepare_and_start(TaskPtr local) {
  // The task of a removed service may still have the desired state "running", but its successor does not
  // expect it to start.
  const auto is_cancelled = [&] {
    return !local->should_run || stop_.is_cancelled() || !tasks_with_service_.contains(local->task.meta.id);
  };
  set_status(*local, TaskState::kAccepted, "accepted");
  if (is_cancelled()) co_return;

  set_status(*local, TaskState::kPreparing, "preparing");
  co_await wait_for_volumes(local);
  if (is_cancelled()) co_return;
  const auto container_id = co_await executor_.prepare(local->task);
  if (container_id) local->container_id = *container_id;
  if (is_cancelled()) co_return;
  if (!container_id)
    co_return set_status(*local, TaskState::kRejected, "preparing", container_id.error().message);

  set_status(*local, TaskState::kReady, "prepared");
  if (executor_.is_waiting_for_devices(local->container_id)) {
    co_await wait_for_devices(local);
    if (is_cancelled()) co_return;
  }
  if (has_removed_writer(*local)) {
    co_await wait_for_removed_writers(local);
    if (is_cancelled()) co_return;
  }
  co_await wait_for_volumes(local);  // A lease may have expired while the image was pulled.
  if (is_cancelled()) co_return;
  set_status(*local, TaskState::kStarting, "starting");
  starting_containers_.insert(local->container_id);
  const auto started = co_await executor_.start(local->container_id);
  starting_containers_.erase(local->container_id);
  // kNotModified means that the container is already running.
  if (!started && started.error().code != Code::kNotModified)
    set_failed(*local, FailureCause::kStartFailed, "starting container failed: " + started.error().message);
}

// Waits while another task's container holds an exclusive device that this task needs.
// NodeDevices::is_waiting() explains why the leader cannot rule that out.
Task<void> Worker::wait_for_devices(TaskPtr local) {
  set_status(*local, TaskState::kReady, "waiting for another task to release a device", /*error=*/{},
             WaitReason::kDevice);
  while (local->should_run && !stop_.is_cancelled() && executor_.is_waiting_for_devices(local->container_id))
    (void)co_await local->changed.wait(loop_, kReleasePollInterval, &stop_);
}

Task<void> Worker::wait_for_removed_writers(TaskPtr local) {
  set_status(
      *local, TaskState::kReady, "prepared",
      "waiting for the previous task to stop: its service was removed, but it still writes this task's data",
      WaitReason::kPreviousTask);
  while (local->should_run && !stop_.is_cancelled() && has_removed_writer(*local))
    (void)co_await local->changed.wait(loop_, kReleasePollInterval, &stop_);
}

// A container whose task is no longer assigned counts too. It is being stopped, and the node does not know
// whether its service still exists.
bool Worker::has_removed_writer(const LocalTask& local) const {
  const std::vector<Mount> mounts = executor_.mounts(local.container_id);
  if (mounts.empty()) return false;
  return std::ranges::any_of(executor_.task_containers(), [&](const auto& entry) {
    const auto& [task_id, container_id] = entry;
    if (tasks_with_service_.contains(task_id)) return false;
    const bool is_active = starting_containers_.contains(container_id) ||
                           executor_.stage(container_id) == Executor::Stage::kRunning;
    return is_active && writes_data_of(executor_.mounts(container_id), mounts);
  });
}

// Waits until the task's cluster volumes are usable on this node, or until the task or the agent stops. After
// kVolumeWaitNoticeDelay, the task's status shows the reason as its error.
Task<void> Worker::wait_for_volumes(TaskPtr local) {
  if (local->task.volumes.empty()) co_return;
  // The leader does not wait for the task of a removed service, or for one on a node that was down. Such a
  // task's container may still be running with the volume, and this task must wait until it has stopped.
  const auto is_stopping_task = [this](const std::string& container_id) {
    for (const auto& [task_id, task_container] : executor_.task_containers()) {
      if (task_container != container_id) continue;
      const auto it = tasks_.find(task_id);
      const bool is_wanted =
          it != tasks_.end() && it->second->should_run && !is_terminal(it->second->status.state);
      return !is_wanted && executor_.stage(container_id) == Executor::Stage::kRunning;
    }
    return false;
  };
  const TaskStatus& status = local->status;
  const MonoTime notice_time = loop_.now() + kVolumeWaitNoticeDelay;
  while (local->should_run && !stop_.is_cancelled()) {
    const std::string reason = volumes_ ? volumes_->wait_reason(local->task, is_stopping_task)
                                        : "this node does not support cluster volumes";
    const bool is_shown = loop_.now() >= notice_time;
    if (is_shown && reason != status.error)
      set_status(*local, status.state, status.message, reason,
                 reason.empty() ? WaitReason::kNone : WaitReason::kVolume);
    if (reason.empty()) break;
    const auto timeout = is_shown ? std::nullopt : std::optional(notice_time - loop_.now());
    (void)co_await local->changed.wait(loop_, timeout, &stop_);
  }
}

// Reports the container's health and then its exit. Meanwhile, it stops the container if the leader requests
// that.
Task<void> Worker::wait_for_exit(TaskPtr local) {
  Scope stopper;
  stopper.spawn(stop_when_requested(local));
  const auto report_health = [this, local](bool healthy, int pid) { on_health(*local, healthy, pid); };
  const auto exit = co_await executor_.wait(local->container_id, report_health);
  if (!stop_.is_cancelled()) on_exit(*local, exit);
  // This wakes stop_when_requested(), which returns once the task has ended.
  local->changed.notify(loop_);
  co_await stopper.join();
}

// Records the container's health, PID and ports, and reports them once the task counts as running. The
// executor may call it repeatedly with the same health.
void Worker::on_health(LocalTask& local, bool healthy, int pid) {
  TaskStatus& status = local.status;
  const bool is_running = status.state == TaskState::kRunning;
  if (is_terminal(status.state)) return;
  // A task that an earlier release has started lacks these two, although its health is unchanged.
  std::vector<OutdatedTaskVolume> outdated = executor_.outdated_volumes(local.container_id);
  const bool is_portable = executor_.has_portable_mounts(local.container_id);
  if (is_running && status.healthy == healthy && status.outdated_volumes == outdated &&
      status.has_portable_mounts == is_portable)
    return;
  status.outdated_volumes = std::move(outdated);
  status.has_portable_mounts = is_portable;
  status.healthy = healthy;
  status.pid = pid;
  status.ports = executor_.host_ports(local.container_id);
  status.ipv6 = executor_.serves_ipv6(local.container_id);
  status.exposed_port = executor_.exposed_port(local.container_id);
  // As in SwarmKit, a task with a health check is running from its first successful check.
  if (healthy || is_running) set_status(local, TaskState::kRunning, "started");
}

void Worker::on_exit(LocalTask& local, const Result<Executor::Exit>& exit) {
  local.status.exit_code = exit ? exit->code : -1;
  local.status.has_portable_mounts = executor_.has_portable_mounts(local.container_id);
  local.status.pid = 0;
  local.status.healthy = false;
  local.status.ports.clear();

  // A container that was stopped to restore its volume is reported as shut down, because the leader then
  // replaces the task whatever its restart policy is.
  const std::string stop_reason = volumes_ ? volumes_->stop_reason(local.container_id) : "";
  if (!local.should_run || !stop_reason.empty())
    set_status(local, TaskState::kShutdown, stop_reason.empty() ? "shutdown" : stop_reason);
  else if (!exit)
    set_failed(local, FailureCause::kOther, exit.error().message);
  else if (!exit->error.empty())
    set_failed(local, exit->cause, exit->error);
  else if (exit->code != 0)
    set_failed(local, exit->cause, "task: non-zero exit (" + std::to_string(exit->code) + ")");
  else
    set_complete(local, exit->cause);
}

// Runs beside wait_for_exit(), and stops the container once the leader no longer wants the task to run.
Task<void> Worker::stop_when_requested(TaskPtr local) {
  const auto is_over = [&] { return stop_.is_cancelled() || is_terminal(local->status.state); };
  while (local->should_run && !is_over()) (void)co_await local->changed.wait(loop_, std::nullopt, &stop_);
  if (!is_over()) co_await stop_container(local->task.meta.id, local->container_id);
}

Task<void> Worker::stop_container(std::string task_id, std::string container_id) {
  // The container stops only once this node sends it no new connections, or after a few seconds.
  co_await tables_.wait_until_unrouted(task_id);
  if (stop_.is_cancelled()) co_return;
  log::debug("stopping task", {{"task", task_id}, {"container", container_id}});
  const auto stopped = co_await executor_.stop(container_id);
  // kNotModified means that the container has already stopped.
  if (!stopped && stopped.error().code != Code::kNotModified)
    log::warn("failed to stop a task", {{"task", task_id}, {"error", stopped.error().message}});
}

Task<void> Worker::remove_container(std::string task_id, std::string container_id) {
  if (container_id.empty()) co_return;
  if (executor_.stage(container_id) == Executor::Stage::kRunning) {
    co_await stop_container(task_id, container_id);
    // The next daemon start, or leaving the swarm, removes the container.
    if (stop_.is_cancelled()) co_return;
  }
  const auto removed = co_await executor_.remove(container_id);
  if (!removed && removed.error().code != Code::kNotFound)
    log::warn("failed to remove the container of a task",
              {{"task", task_id}, {"error", removed.error().message}});
}

Executor::Stage Worker::stage_of(const LocalTask& local) const {
  return local.container_id.empty() ? Executor::Stage::kNotStarted : executor_.stage(local.container_id);
}

void Worker::set_status(LocalTask& local, TaskState state, std::string message, std::string error,
                        WaitReason wait_reason) {
  TaskStatus& status = local.status;
  status.state = state;
  status.message = std::move(message);
  status.error = std::move(error);
  status.wait_reason = wait_reason;
  status.container_id = local.container_id;
  log::debug("reporting task status", {{"task", local.task.meta.id},
                                       {"state", name_of(state)},
                                       {"container", status.container_id},
                                       {"error", status.error}});
  on_status_(local.task.meta.id, status);
}

void Worker::set_complete(LocalTask& local, FailureCause cause) {
  local.status.failure_cause = cause;
  set_status(local, TaskState::kComplete, "finished");
}

void Worker::set_failed(LocalTask& local, FailureCause cause, std::string error) {
  local.status.failure_cause = cause;
  // As in SwarmKit, the message names the last step.
  set_status(local, TaskState::kFailed, cause == FailureCause::kStartFailed ? "starting" : "started",
             std::move(error));
}

// ---- Attachments of standalone containers

// Tracks the attachments among `tasks`, and forgets all others. The engine runs these containers, so the
// worker only mirrors their state into the attachments' tasks.
void Worker::assign_attachments(const std::vector<ClusterTask>& tasks) {
  const auto previous = std::exchange(attachments_, {});
  for (const ClusterTask& task : tasks) {
    if (!is_attachment(task)) continue;
    const auto it = previous.find(task.meta.id);
    attachments_[task.meta.id] =
        it != previous.end() ? it->second : TaskStatus{.state = TaskState::kAssigned};
  }
  report_attachments();
}

void Worker::report_attachments() {
  for (auto& [id, status] : attachments_) {
    const Executor::AttachmentState attachment = executor_.attachment_state(id);
    if (attachment == Executor::AttachmentState::kPending) continue;
    const bool is_running = attachment == Executor::AttachmentState::kRunning;
    const TaskState state = is_running ? TaskState::kRunning : TaskState::kShutdown;
    // A task's state only moves forward.
    if (state <= status.state) continue;

    status.state = state;
    status.healthy = is_running;
    status.message = is_running ? "started" : "shutdown";
    on_status_(id, status);
  }
}

}  // namespace panal
