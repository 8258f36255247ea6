#include "agent/agent.h"

#include <algorithm>
#include <functional>

#include "base/log.h"

namespace panal {

static constexpr Duration kUnresponsiveManagerPeriod = 10s;
static constexpr Duration kUnrouteTimeout = 5s;
static constexpr Duration kFinalMessageTimeout = 200ms;  // The daemon exits soon afterwards.

void Agent::start() {
  pending_tables_ = std::exchange(deps_.saved_assignments, std::nullopt);
  // Never acknowledge saved tables: their index may be from another leader.
  if (pending_tables_) pending_tables_->index = 0;
  deps_.executor.on_attachments_changed = [this] {
    if (!stopping_) report_attachments();
  };
  scope_.spawn(run());
  scope_.spawn(apply_tables_loop());
}

void Agent::shutdown(bool containers_keep_running) {
  const auto is_running = [this](const auto& item) {
    const std::string& container = item.second->container_id;
    return !container.empty() && deps_.executor.stage(container) == Executor::Stage::kRunning;
  };
  containers_keep_running_ = containers_keep_running && connected_ && std::ranges::any_of(tasks_, is_running);
  stopping_ = true;
  deps_.executor.on_attachments_changed = nullptr;
  if (stream_ && !containers_keep_running_) stream_->cancel();
  wake_session_.notify(deps_.loop);
  tables_changed_.notify(deps_.loop);
  for (auto& [id, local] : tasks_) local->changed.notify(deps_.loop);
  deps_.executor.interrupt();
}

Task<void> Agent::run() {
  Duration backoff = 100ms;
  std::map<std::string, MonoTime> failed_at;  // A call to a machine that is off takes seconds.
  const auto failed_recently = [&](const std::string& address) {
    const auto it = failed_at.find(address);
    return it != failed_at.end() && deps_.loop.now() - it->second < kUnresponsiveManagerPeriod;
  };
  while (!stopping_) {
    auto addresses = deps_.managers();
    std::ranges::stable_partition(addresses, std::not_fn(failed_recently));
    bool any_responded = false;
    if (!leader_hint_.empty()) addresses.insert(addresses.begin(), std::exchange(leader_hint_, {}));
    for (const auto& address : addresses) {
      if (stopping_) co_return;
      if (any_responded && failed_recently(address))
        continue;  // The managers that responded know the leader.
      const MonoTime start_time = deps_.loop.now();
      const uint64_t version = description_version_;
      auto result = co_await run_session(address);
      const bool was_connected = std::exchange(connected_, false);
      failed_at[address] = deps_.loop.now();
      if (!result) {
        const std::string& message = result.error().message;
        // Only the next attempt shows whether losing an established session is an error.
        if (!was_connected && version == description_version_) last_error_ = message;
        if (message.starts_with("not the leader: ")) {
          leader_hint_ = message.substr(16);
          any_responded = true;
          failed_at.erase(address);
        }
      }
      // A session that this node closed to send a new description has not failed.
      const bool restarted = was_connected && version != description_version_;
      if (restarted || deps_.loop.now() - start_time > 5s) backoff = 100ms;
      if (!leader_hint_.empty()) break;
    }
    (void)co_await wake_session_.wait(deps_.loop, backoff);
    backoff = std::min<Duration>(backoff * 2, 2s);
  }
}

AgentMessage Agent::make_hello() const {
  AgentMessage hello;
  hello.is_hello = hello.supports_scaling = true;
  hello.description = deps_.describe ? deps_.describe() : deps_.executor.describe();
  hello.address = deps_.address;
  hello.data_address = deps_.data_address;
  std::tie(hello.manager_address, hello.raft_id) = deps_.manager_identity();
  // Resend every status, because the leader may be new.
  for (const auto& [id, local] : tasks_) hello.statuses.emplace_back(id, local->status);
  for (const auto& [id, status] : attachments_)
    if (status.state != TaskState::kAssigned) hello.statuses.emplace_back(id, status);
  return hello;
}

// All agents learn a new heartbeat interval at the same time. Each uses an offset derived from its node ID,
// so that their heartbeats are spread out.
Duration Agent::time_to_next_heartbeat(Duration period) const {
  const Duration offset = period / 100 * (std::hash<std::string>{}(deps_.node_id) % 100);
  return period - (deps_.loop.now().time_since_epoch() + offset) % period;
}

// Waits briefly before it cancels the stream, because cancelling would discard the final message.
Task<void> Agent::end_session(RpcStream& stream, const bool& ended) {
  AgentMessage last;
  last.containers_keep_running = containers_keep_running_;
  if (last.containers_keep_running && !ended && co_await stream.write(encode(last))) {
    stream.finish();
    const MonoTime deadline = deps_.loop.now() + kFinalMessageTimeout;
    while (!ended && deps_.loop.now() < deadline) (void)co_await wake_session_.wait(deps_.loop, 10ms);
  }
  stream_ = nullptr;
  stream.cancel();
}

Task<Result<>> Agent::run_session(std::string address) {
  CO_TRY(auto stream, co_await deps_.transport.open(address, "/panal.Dispatcher/Session"));
  const uint64_t version = description_version_;
  AgentMessage hello = make_hello();
  auto first_message = hello;
  first_message.statuses.clear();
  CO_TRYV(co_await stream->write(encode(first_message)));
  for (const auto& [id, status] : hello.statuses) pending_statuses_[id] = status;
  bool ended = false;
  applied_index_ = acked_index_ = 0;  // Indexes are valid only within a session.
  stream_ = stream.get();
  if (version != description_version_) stream->cancel();  // The description changed during the write.
  Scope scope;
  std::optional<Error> error;
  MonoTime last_received = deps_.loop.now();
  AssignmentView view(deps_.node_id);
  auto receive_loop = [&]() -> Task<void> {
    for (;;) {
      auto message = co_await stream->read();
      if (!message) {
        error = message.error();
        break;
      }
      if (!*message) break;
      last_received = deps_.loop.now();
      if ((*message)->empty()) continue;
      const uint32_t heartbeat_scale = view.heartbeat_factor();
      if (auto applied = view.apply(**message); !applied) {
        log::error("msg=\"failed to decode assignments; reconnecting to the leader\" error=\"{}\"",
                   applied.error().message);
        break;
      }
      if (view.heartbeat_factor() != heartbeat_scale)
        stream->set_keepalive(keepalive_idle(view.heartbeat_factor()));
      const Assignments& assignments = view.current();
      connected_ = true;
      last_error_.clear();
      deps_.on_assignments(assignments);
      apply_assignments(assignments);
      pending_tables_ = assignments;
      tables_changed_.notify(deps_.loop);
    }
    ended = true;
    wake_session_.notify(deps_.loop);
  };
  scope.spawn(receive_loop());
  while (!ended && !stopping_ &&
         deps_.loop.now() - last_received < kLeaderTimeout * view.heartbeat_factor()) {
    AgentMessage message = next_message();
    auto sent = co_await stream->write(encode(message));  // An empty message is a heartbeat.
    if (!sent) {
      for (auto& [id, status] : message.statuses) pending_statuses_.try_emplace(id, status);
      break;
    }
    if (pending_statuses_.empty() && applied_index_ <= acked_index_)
      (void)co_await wake_session_.wait(
          deps_.loop,
          std::min<Duration>(
              time_to_next_heartbeat(kHeartbeatInterval * (reports_usage_ ? 1 : view.heartbeat_factor())),
              last_received + kLeaderTimeout * view.heartbeat_factor() - deps_.loop.now()));
    else if (!connected_)
      (void)co_await wake_session_.wait(deps_.loop, 200ms);
  }
  co_await end_session(*stream, ended);
  co_await scope.join();
  if (error) co_return std::unexpected(*error);
  co_return Result<>{};
}

AgentMessage Agent::next_message() {
  AgentMessage message;
  if (connected_)
    for (auto& [id, status] : std::exchange(pending_statuses_, {})) message.statuses.emplace_back(id, status);
  if (applied_index_ > acked_index_) message.ack = acked_index_ = applied_index_;
  add_usage(message);
  return message;
}

// Usage is sent with heartbeats. An agent that reports usage does not stretch its heartbeat interval.
void Agent::add_usage(AgentMessage& message) {
  if (deps_.loop.now() - last_usage_report_ < kHeartbeatInterval) return;
  last_usage_report_ = deps_.loop.now();
  for (const auto& [id, local] : tasks_)
    if (local->task.reports_usage && local->status.state == TaskState::kRunning)
      if (auto usage = deps_.executor.usage(local->container_id)) {
        if (local->task.reports_requests) usage->requests = deps_.executor.request_count(local->container_id);
        message.usage.emplace_back(id, *usage);
      }
  reports_usage_ = !message.usage.empty();
}

static std::set<std::string> routed_tasks(const Assignments& assignments, const std::string& node_id) {
  std::set<std::string> tasks;
  for (const auto& row : assignments.mesh_rows)
    if (row.serving && row.node_id == node_id) tasks.insert(row.task_id);
  for (const auto& table : assignments.networks)
    for (const auto& row : table.rows)
      if (row.serving && row.local) tasks.insert(row.task_id);
  return tasks;
}

// Applies one set of tables at a time, always the newest. Acknowledging it also covers the sets that were
// skipped.
Task<void> Agent::apply_tables_loop() {
  while (!stopping_) {
    if (!pending_tables_) {
      (void)co_await tables_changed_.wait(deps_.loop);
      continue;
    }
    const Assignments assignments = std::move(*std::exchange(pending_tables_, std::nullopt));
    auto done = co_await deps_.executor.apply_tables(assignments);
    if (!done) {
      log::warn("msg=\"failed to apply the network tables; retrying\" error=\"{}\"", done.error().message);
      if (!pending_tables_) pending_tables_ = assignments;
      (void)co_await tables_changed_.wait(deps_.loop, 1s);
      continue;
    }
    applied_index_ = assignments.index;
    if (assignments.index != 0) routed_tasks_ = routed_tasks(assignments, deps_.node_id);
    deps_.on_tables_applied(assignments);
    wake_session_.notify(deps_.loop);
  }
}

void Agent::set_status(LocalTask& local, TaskState state, std::string message, std::string error) {
  local.status.state = state;
  local.status.message = std::move(message);
  local.status.error = std::move(error);
  local.status.container_id = local.container_id;
  pending_statuses_[local.task.meta.id] = local.status;
  wake_session_.notify(deps_.loop);
}

void Agent::apply_assignments(const Assignments& assignments) {
  std::set<std::string> assigned;
  const auto existing = deps_.executor.task_containers();
  apply_attachments(assignments);
  for (const auto& task : assignments.tasks) {
    if (is_attachment(task)) continue;
    assigned.insert(task.meta.id);
    auto it = tasks_.find(task.meta.id);
    if (it == tasks_.end()) {
      auto local = std::make_shared<LocalTask>();
      local->task = task;
      local->status = task.status;
      if (auto found = existing.find(task.meta.id); found != existing.end())
        local->container_id = found->second;
      it = tasks_.emplace(task.meta.id, local).first;
      if (!is_terminal(local->status.state)) {
        local->is_managed = true;
        local->should_run = task.desired_state <= TaskState::kRunning;
        scope_.spawn(run_task(local));
      } else if (!local->container_id.empty() &&
                 deps_.executor.stage(local->container_id) == Executor::Stage::kRunning) {
        scope_.spawn(stop_task(local));
      }
    }
    auto& local = it->second;
    local->task = task;
    const bool should_run = task.desired_state <= TaskState::kRunning;
    if (should_run != local->should_run) {
      local->should_run = should_run;
      local->changed.notify(deps_.loop);
    }
    if (!should_run && local->is_managed) deps_.executor.cancel_prepare(task.meta.id);
  }
  for (auto it = tasks_.begin(); it != tasks_.end();) {
    if (assigned.contains(it->first)) {
      ++it;
      continue;
    }
    auto local = it->second;
    local->should_run = false;
    local->is_unassigned = true;
    local->changed.notify(deps_.loop);
    if (local->is_managed) deps_.executor.cancel_prepare(it->first);
    it = tasks_.erase(it);
    if (!local->is_managed) scope_.spawn(remove_task(local));
  }
  // Remove the containers of tasks that were unassigned while the daemon was down.
  if (!orphans_removed_) {
    orphans_removed_ = true;
    for (const auto& [id, container] : existing)
      if (!assigned.contains(id)) {
        auto local = std::make_shared<LocalTask>();
        local->task.meta.id = id;
        local->container_id = container;
        local->is_unassigned = true;
        scope_.spawn(remove_task(local));
      }
  }
}

// The leader stops waiting for a node that does not acknowledge its tables. When that node reconnects, it
// receives the request to stop a task together with the tables that drop the task, so it must apply the
// tables first.
Task<void> Agent::wait_until_unrouted(TaskPtr local) {
  const MonoTime deadline = deps_.loop.now() + kUnrouteTimeout;
  while (!stopping_ && (!routed_tasks_ || routed_tasks_->contains(local->task.meta.id)) &&
         deps_.loop.now() < deadline)
    (void)co_await wake_session_.wait(deps_.loop, deadline - deps_.loop.now());
}

// Stops the task's container. This is also needed for a task that the leader considers finished: after a
// power loss, a leader that had not seen the exit yet may have started the task again.
Task<void> Agent::stop_task(TaskPtr local) {
  co_await wait_until_unrouted(local);
  if (stopping_) co_return;
  auto stopped = co_await deps_.executor.stop(local->container_id);
  if (!stopped && stopped.error().code != Code::kNotModified)
    log::warn("msg=\"failed to stop a task\" task={} error=\"{}\"", local->task.meta.id,
              stopped.error().message);
}

Task<void> Agent::remove_task(TaskPtr local) {
  if (local->container_id.empty()) co_return;
  if (deps_.executor.stage(local->container_id) == Executor::Stage::kRunning) {
    co_await stop_task(local);
    if (stopping_) co_return;  // The next daemon start, or leaving the swarm, removes the container.
  }
  auto removed = co_await deps_.executor.remove(local->container_id);
  if (!removed && removed.error().code != Code::kNotFound)
    log::warn("msg=\"failed to remove the container of a task\" task={} error=\"{}\"", local->task.meta.id,
              removed.error().message);
}

// Runs one task from acceptance to a terminal state, and checks after each step whether the task should still
// run. A task's container runs only once: if it exited while the daemon was down, the agent reports the exit.
Task<void> Agent::run_task(TaskPtr local) {
  const auto is_cancelled = [&] { return !local->should_run || stopping_; };
  const auto has_started = [&] {
    return !local->container_id.empty() &&
           deps_.executor.stage(local->container_id) != Executor::Stage::kNotStarted;
  };
  if (!has_started()) {
    set_status(*local, TaskState::kAccepted, "accepted");
    if (!is_cancelled()) {
      set_status(*local, TaskState::kPreparing, "preparing");
      auto prepared = co_await deps_.executor.prepare(local->task);
      if (prepared)
        local->container_id = *prepared;
      else if (!is_cancelled())
        set_status(*local, TaskState::kRejected, "preparing", prepared.error().message);
    }
    if (!is_terminal(local->status.state) && !is_cancelled()) {
      set_status(*local, TaskState::kReady, "prepared");
      set_status(*local, TaskState::kStarting, "starting");
      auto started = co_await deps_.executor.start(local->container_id);
      if (!started && started.error().code != Code::kNotModified)
        set_status(*local, TaskState::kFailed, "starting",
                   "starting container failed: " + started.error().message);
    }
  }
  if (!is_terminal(local->status.state) && has_started()) {
    Scope stopper;
    stopper.spawn(stop_when_requested(local));
    const auto on_health = [this, local](bool healthy, int pid) {
      if (is_terminal(local->status.state)) return;
      if (local->status.state == TaskState::kRunning && local->status.healthy == healthy) return;
      local->status.healthy = healthy;
      local->status.pid = pid;
      local->status.ports = deps_.executor.host_ports(local->container_id);
      local->status.ipv6 = deps_.executor.serves_ipv6(local->container_id);
      // As in SwarmKit, a task with a health check is running from its first successful check.
      if (healthy || local->status.state == TaskState::kRunning)
        set_status(*local, TaskState::kRunning, "started");
    };
    auto exit = co_await deps_.executor.wait(local->container_id, on_health);
    if (!stopping_) {
      local->status.exit_code = exit ? exit->code : -1;
      local->status.pid = 0;
      local->status.healthy = false;
      local->status.ports.clear();
      if (!local->should_run)
        set_status(*local, TaskState::kShutdown, "shutdown");
      else if (exit && exit->code == 0 && exit->error.empty())
        set_status(*local, TaskState::kComplete, "finished");
      else
        set_status(*local, TaskState::kFailed, "started",
                   exit ? (exit->error.empty() ? "task: non-zero exit (" + std::to_string(exit->code) + ")"
                                               : exit->error)
                        : exit.error().message);
    }
    local->changed.notify(deps_.loop);
    co_await stopper.join();
  }
  if (stopping_) co_return;
  if (!is_terminal(local->status.state)) set_status(*local, TaskState::kShutdown, "shutdown");
  local->is_managed = false;
  if (local->is_unassigned) co_await remove_task(local);
}

Task<void> Agent::stop_when_requested(TaskPtr local) {
  while (local->should_run && !is_terminal(local->status.state) && !stopping_)
    (void)co_await local->changed.wait(deps_.loop);
  if (!stopping_ && !is_terminal(local->status.state)) co_await stop_task(local);
}

}  // namespace panal
