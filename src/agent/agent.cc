#include "agent/agent.h"

#include <algorithm>

#include "agent/fact_sender.h"
#include "agent/http_ingress/node_ingress.h"
#include "agent/path_reporter.h"
#include "agent/volumes/node_volumes.h"
#include "base/log.h"
#include "manager/leader_errors.h"

namespace panal {

static constexpr Duration kMinReconnectBackoff = 100ms;
static constexpr Duration kMaxReconnectBackoff = 2s;
static constexpr Duration kBackoffResetTime = 5s;  // An attempt that lasts this long resets the backoff.
static constexpr Duration kUnresponsiveManagerPeriod = 10s;
static constexpr Duration kFinalMessageTimeout = 200ms;  // The daemon exits soon afterwards.

struct Agent::Session {
  RpcStream& stream;
  AssignmentView view;
  FactSender& facts;
  MonoTime opened;
  MonoTime last_received = opened;
  bool is_held_back = false;  // The StaleLeaderGuard has not accepted the assignments in `view` yet.
  bool ended = false;         // The receive loop has returned.
  std::optional<Error> error;
  PathReportSender path_reports = {};
  uint64_t ingress_version = 0;  // Of the last ingress report.

  // The agent looks for another leader if it has received nothing by then.
  MonoTime deadline() const { return last_received + kLeaderTimeout * view.heartbeat_factor(); }
};

// Returns the index of the newest tables that the agent may acknowledge. Applied tables qualify only once the
// ingress proxy sends no more requests to the tasks that they remove.
static uint64_t ackable_index(const Executor& executor, uint64_t applied_index) {
  return executor.ingress ? std::min(applied_index, executor.ingress->ack_limit()) : applied_index;
}

static bool has_ingress_report(const Executor& executor, uint64_t reported_version) {
  return executor.ingress && executor.ingress->report_version() != reported_version;
}

// Adds the status of the HTTP ingress proxy to the message, and records its version as reported. The drain
// hold asks the leader to wait longer for an acknowledgement, because after a reload the old proxy process
// may still send requests to removed tasks.
static void add_ingress_report(const NodeIngress& ingress, uint64_t& reported_version,
                               AgentMessage& message) {
  reported_version = ingress.report_version();
  message.ingress = ingress.status();
  message.drain_hold_ms = static_cast<uint32_t>(ingress.drain_hold() / 1ms);
}

Agent::Agent(Deps deps)
    : deps_(std::move(deps)),
      tables_(deps_.loop, deps_.executor, stop_, deps_.node_id,
              [this](const Assignments& assignments) {
                applied_index_ = assignments.index;
                deps_.on_tables_applied(assignments);
                wake_.notify(deps_.loop);
              }),
      worker_(deps_.loop, deps_.executor, stop_, tables_, deps_.volumes ? &deps_.volumes->access() : nullptr,
              [this](const std::string& task_id, const TaskStatus& status) {
                pending_statuses_[task_id] = status;
                wake_.notify(deps_.loop);
              }),
      backoff_(kMinReconnectBackoff, kMaxReconnectBackoff) {}

void Agent::start() {
  if (auto saved = std::exchange(deps_.saved_assignments, std::nullopt)) apply_saved(std::move(*saved));
  subscriptions_ = {deps_.executor.description_changed.subscribe([this] { restart_session(); }),
                    deps_.executor.attachments_changed.subscribe([this] { worker_.report_attachments(); })};
  if (deps_.volumes)
    subscriptions_.push_back(deps_.volumes->changed().subscribe([this] { on_volumes_changed(); }));
  if (NodeIngress* ingress = deps_.executor.ingress)
    subscriptions_.push_back(ingress->changed.subscribe([this] { wake_.notify(deps_.loop); }));
  scope_.spawn(run());
  scope_.spawn(tables_.run());
}

void Agent::shutdown(bool is_daemon_stopping) {
  final_message_.reset();
  if (is_daemon_stopping && connected_) {
    AgentMessage& message = final_message_.emplace();
    message.containers_keep_running = worker_.has_running_containers();
    message.is_shutting_down = !message.containers_keep_running;
  }
  stop_.cancel();
  subscriptions_.clear();
  // close_session() needs the stream for the final message.
  if (stream_ && !final_message_) stream_->cancel();
  deps_.executor.interrupt();
}

// The session can still pass assignments to the worker, so it must end first.
Task<void> Agent::join() {
  co_await scope_.join();
  co_await worker_.join();
}

void Agent::apply_saved(Assignments saved) {
  saved.index = 0;  // Never acknowledge saved tables: their index may be from another leader.
  tables_.submit(std::move(saved));
}

void Agent::restart_session() {
  ++description_version_;
  if (stream_) stream_->cancel();
}

void Agent::set_addresses(std::string address, std::string data_address, std::string error) {
  deps_.address = std::move(address);
  deps_.data_address = std::move(data_address);
  address_error_ = std::move(error);
  restart_session();
  retry_now();
}

void Agent::retry_now() {
  retry_now_ = true;
  wake_.notify(deps_.loop);
}

// ---- Finding the leader

// Keeps a session with the leader until shutdown(), with a backoff between the rounds of attempts.
Task<void> Agent::run() {
  while (!stop_.is_cancelled()) {
    co_await try_managers();
    if (retry_now_) backoff_.reset();
    (void)co_await wake_.wait(deps_.loop, backoff_.next_delay(), &stop_);
  }
}

bool Agent::has_failed_recently(const std::string& address) const {
  const auto it = failed_at_.find(address);
  return it != failed_at_.end() && deps_.loop.now() - it->second < kUnresponsiveManagerPeriod;
}

// Tries each manager once. It returns early when one names the leader, and after a session, which may have
// outlived the list of addresses. A call to a machine that is off takes seconds, so the managers that have
// failed recently come last.
Task<void> Agent::try_managers() {
  retry_now_ = false;
  auto addresses = deps_.managers();
  std::ranges::stable_partition(addresses, [this](const std::string& a) { return !has_failed_recently(a); });
  if (!leader_hint_.empty()) addresses.insert(addresses.begin(), std::exchange(leader_hint_, {}));

  bool any_responded = false;
  for (const auto& address : addresses) {
    if (stop_.is_cancelled() || retry_now_) co_return;
    // A manager that has responded will know the leader as soon as there is one.
    if (any_responded && has_failed_recently(address)) continue;

    const MonoTime start_time = deps_.loop.now();
    const uint64_t version = description_version_;
    const auto result = co_await run_session(address);
    const bool was_connected = std::exchange(connected_, false);
    const bool was_restarted = version != description_version_;
    // Every attempt that ends counts as a failure, until a redirect below shows that the manager responds.
    failed_at_[address] = deps_.loop.now();
    // A session that restart_session() has ended, or a long attempt, is no reason to delay the next one.
    if ((was_connected && was_restarted) || deps_.loop.now() - start_time > kBackoffResetTime)
      backoff_.reset();
    // A stream that ended without assignments was no session, so the next manager is tried.
    if (result && was_connected) co_return;
    if (result) continue;

    log::debug("session with a manager ended", {{"address", address}, {"error", result.error().message}});
    // Only the next attempt shows whether losing an established session is an error.
    if (!was_connected && !was_restarted) {
      last_error_ = result.error().message;
      deps_.on_session_failed(result.error(), start_time);
    }
    if (const auto leader = parse_leader_redirect(result.error())) {
      leader_hint_ = *leader;
      any_responded = true;
      failed_at_.erase(address);
      // A manager that knows no leader redirects to an empty address.
      if (!leader_hint_.empty()) co_return;
    }
    if (was_connected) co_return;
  }
}

// ---- The session

// Opens a session with one manager and serves it until it ends. A success only means that the stream reported
// no error; `connected_` shows whether assignments have arrived.
Task<Result<>> Agent::run_session(std::string address) {
  CO_TRY(const auto stream, co_await deps_.transport.open(address, kSessionMethod));
  const uint64_t version = description_version_;
  CO_TRYV(co_await stream->write(encode(make_hello())));

  // The leader may be new, so resend every status. Indexes are valid only within a session.
  for (auto& [id, status] : worker_.statuses()) pending_statuses_[id] = std::move(status);
  applied_index_ = 0;
  acked_index_ = 0;
  sent_volume_report_.reset();
  stream_ = stream.get();
  if (version != description_version_) stream->cancel();  // The description changed during the write.

  FactSender facts(deps_.loop, stop_, deps_.executor.facts, wake_);
  Session session{*stream, AssignmentView(deps_.node_id), facts, deps_.loop.now()};
  Scope receiver;
  receiver.spawn(receive_loop(session));
  co_await send_loop(session);
  co_await close_session(session);
  co_await receiver.join();
  if (session.error) co_return fail(*session.error);
  co_return Result<>{};
}

AgentMessage Agent::make_hello() const {
  AgentMessage hello;
  hello.is_hello = true;
  hello.supports_scaling = true;
  hello.description = deps_.describe ? deps_.describe() : deps_.executor.describe();
  hello.address = deps_.address;
  hello.data_address = deps_.data_address;
  hello.address_error = address_error_;
  std::tie(hello.manager_address, hello.raft_id) = deps_.manager_identity();
  return hello;
}

Task<void> Agent::receive_loop(Session& session) {
  AssignmentView& view = session.view;
  for (;;) {
    const auto message = co_await session.stream.read();
    if (!message) session.error = message.error();
    // A successful read without a message is the end of the stream.
    if (!message || !*message) break;
    session.last_received = deps_.loop.now();
    if ((*message)->empty()) {  // A heartbeat.
      if (session.is_held_back) handle_assignments(session);
      continue;
    }

    const uint32_t previous_scale = view.heartbeat_factor();
    if (const auto applied = view.apply(**message); !applied) {
      log::error("failed to decode assignments; reconnecting to the leader",
                 {{"error", applied.error().message}});
      break;
    }
    // The leader lengthens the heartbeat interval in a large swarm, and the TCP keepalive follows it.
    if (view.heartbeat_factor() != previous_scale)
      session.stream.set_keepalive(keepalive_idle(view.heartbeat_factor()));
    handle_assignments(session);
  }
  session.ended = true;
  wake_.notify(deps_.loop);
}

// Passes the session's current assignments on, unless they may come from a deposed leader.
void Agent::handle_assignments(Session& session) {
  const Assignments& assignments = session.view.current();
  if (!stale_leader_guard_.accept(assignments.index, deps_.loop.now() - session.opened)) {
    if (!std::exchange(session.is_held_back, true))
      log::info("delaying assignments that are older than the current ones", {{"index", assignments.index}});
    return;
  }
  session.is_held_back = false;
  connected_ = true;
  last_error_.clear();
  deps_.on_assignments(assignments);
  worker_.assign(assignments);
  tables_.submit(assignments);
  if (deps_.volumes) on_volumes_changed();
  if (FactSource* facts = deps_.executor.facts) facts->assign(assignments);
  session.facts.enable(session.view.heartbeat_factor());
}

// Sends whatever is pending, or else heartbeats, until the stream ends, the agent stops or the manager has
// been silent for too long.
Task<void> Agent::send_loop(Session& session) {
  Loop& loop = deps_.loop;
  while (!session.ended && !stop_.is_cancelled() && loop.now() < session.deadline()) {
    AgentMessage message = next_message();  // An empty message is a heartbeat.
    message.paths =
        session.path_reports.take(deps_.executor.path_report(), session.view.heartbeat_factor(), loop.now());
    message.facts = session.facts.take();
    if (has_ingress_report(deps_.executor, session.ingress_version))
      add_ingress_report(*deps_.executor.ingress, session.ingress_version, message);
    if (!co_await session.stream.write(encode(message))) {
      pending_statuses_.insert(message.statuses.begin(), message.statuses.end());  // Newer ones win.
      co_return;
    }

    // If nothing is left to send, the loop sleeps until the next heartbeat or until there is something new.
    if (pending_statuses_.empty() && !changed_volume_report() && !session.facts.is_due() &&
        ackable_index(deps_.executor, applied_index_) <= acked_index_ &&
        !has_ingress_report(deps_.executor, session.ingress_version)) {
      const Duration heartbeat = time_to_next_heartbeat(session.view.heartbeat_factor());
      (void)co_await wake_.wait(loop, std::min<Duration>(heartbeat, session.deadline() - loop.now()), &stop_);
    } else if (!connected_) {
      // Statuses wait for the first assignments. Without this pause, the loop would spin until then.
      (void)co_await wake_.wait(loop, 200ms, &stop_);
    }
  }
}

// Returns a message with the statuses, the acknowledgement and the reports that are due, and records them as
// sent.
AgentMessage Agent::next_message() {
  AgentMessage message;
  // A manager that rejects the session would drop the statuses, so they wait for the first assignments.
  if (connected_)
    for (auto& [id, status] : std::exchange(pending_statuses_, {}))
      message.statuses.emplace_back(id, std::move(status));

  // The leader waits for this acknowledgement before it stops a task that the new tables no longer route to.
  if (const uint64_t index = ackable_index(deps_.executor, applied_index_); index > acked_index_) {
    acked_index_ = index;
    message.ack = index;
  }

  message.volumes = changed_volume_report();
  if (message.volumes) sent_volume_report_ = message.volumes;

  if (deps_.loop.now() - last_usage_report_ >= kHeartbeatInterval) {
    last_usage_report_ = deps_.loop.now();
    message.usage = worker_.usage();
    reports_usage_ = !message.usage.empty();
  }
  return message;
}

std::optional<NodeVolumeReport> Agent::changed_volume_report() const {
  auto report = deps_.volumes && connected_ ? deps_.volumes->report() : std::nullopt;
  return report == sent_volume_report_ ? std::nullopt : std::move(report);
}

void Agent::on_volumes_changed() {
  worker_.on_volumes_changed();
  if (changed_volume_report()) wake_.notify(deps_.loop);
}

// All agents learn a new heartbeat scale at the same time. Each uses an offset derived from its node ID, so
// that their heartbeats are spread out. Usage travels with heartbeats, so reporting it overrides the scale.
Duration Agent::time_to_next_heartbeat(uint32_t scale) const {
  const Duration period = kHeartbeatInterval * (reports_usage_ ? 1 : scale);
  const Duration offset = period / 100 * (std::hash<std::string>{}(deps_.node_id) % 100);
  return period - (deps_.loop.now().time_since_epoch() + offset) % period;
}

// If only the daemon is stopping, this first reports to the leader that the containers keep running.
Task<void> Agent::close_session(Session& session) {
  if (final_message_ && !session.ended) {
    if (co_await session.stream.write(encode(*final_message_))) {
      // Wait for the leader to end the stream, because cancelling it would discard the message.
      session.stream.finish();
      (void)co_await wake_.wait_until(deps_.loop, [&] { return session.ended; }, kFinalMessageTimeout);
    }
  }
  stream_ = nullptr;
  session.stream.cancel();
}

}  // namespace panal
