#include "engine/containers/lifecycle.h"

#include <algorithm>
#include <csignal>

#include "base/log.h"
#include "container/signals.h"
#include "engine/containers/transitions.h"

namespace panal {

// kNotModified is no failure: the container is already in the requested state.
static bool has_failed(const Result<>& result) {
  return !result && result.error().code != Code::kNotModified;
}

Lifecycle::Lifecycle(const ContainerHost& host, Deps deps) : host_(host), deps_(deps) {
  host_.runtime.on_exit([this](std::string id, int) { scope_.spawn(on_exit(std::move(id))); });
  host_.runtime.on_oom([this](std::string id) { scope_.spawn(on_oom_kill(std::move(id))); });
}

Task<Result<>> Lifecycle::start(LivePtr live) {
  return deps_.driver.handle(std::move(live), lifecycle::StartRequested{});
}

Task<Result<>> Lifecycle::stop(LivePtr live, std::optional<int> timeout_seconds, std::string signal) {
  co_await wait_for_transition(host_.loop, live);
  co_return co_await deps_.driver.handle(
      live, lifecycle::StopRequested{lifecycle::StopCause::kStopCommand, timeout_seconds, std::move(signal)});
}

Task<Result<>> Lifecycle::restart(LivePtr live, std::optional<int> timeout_seconds, std::string signal) {
  CO_TRYV(check_not_finished_task(live->record));
  ++live->pending_restarts;
  auto result = co_await stop_and_start(
      live, {lifecycle::StopCause::kRestartCommand, timeout_seconds, std::move(signal)});
  --live->pending_restarts;
  live->changed.notify(host_.loop);
  co_return result;
}

// Performs the two steps of `docker restart`. A container that is not running is only started, and the
// container of a swarm task is only stopped.
Task<Result<>> Lifecycle::stop_and_start(LivePtr live, lifecycle::StopRequested request) {
  const auto stopped = co_await deps_.driver.handle(live, std::move(request));
  if (has_failed(stopped) && is_up(live->record.state.phase)) co_return stopped;
  if (live->record.managed_by_swarm) co_return Result<>{};  // the swarm replaces the task
  const auto started =
      co_await deps_.driver.handle(live, lifecycle::StartRequested{lifecycle::StartCause::kRestartCommand});
  if (has_failed(started)) co_return started;
  deps_.events.emit(live->record, "restart");
  co_return has_failed(stopped) ? stopped : Result<>{};  // the stop took effect, but reported an error
}

Task<Result<>> Lifecycle::kill(LivePtr live, std::string signal) {
  CO_TRY(const int number, parse_signal(signal.empty() ? "KILL" : signal));
  // An init process loses any other signal until it has installed a handler.
  if (number != SIGKILL) co_await wait_for_startup_grace(host_.loop, live);
  // A process that exists is killed at once, even if its start is blocked.
  if (!is_up(live->record.state.phase)) co_await wait_for_transition(host_.loop, live);
  // handle_now() does not wait for the container's mutex, so a kill works while another command is blocked.
  co_return co_await deps_.driver.handle_now(live, lifecycle::KillRequested{std::move(signal)});
}

Task<Result<>> Lifecycle::pause(LivePtr live, lifecycle::PauseCause cause) {
  co_await wait_for_transition(host_.loop, live);
  co_return co_await deps_.driver.handle(live, lifecycle::PauseRequested{cause});
}

Task<Result<>> Lifecycle::unpause(LivePtr live) {
  return deps_.driver.handle(std::move(live), lifecycle::UnpauseRequested{});
}

// Another request can start the container between the kill and the removal, so a forced removal kills it
// again.
Task<Result<>> Lifecycle::remove(LivePtr live, bool force, bool volumes) {
  constexpr int kMaxKills = 6;
  if (!force) co_await wait_for_transition(host_.loop, live);
  CO_TRYV(co_await deps_.driver.handle_now(live, lifecycle::RemoveRequested{force}));
  for (int attempt = 1;; ++attempt) {
    // RemoveRequested has refused a running container unless the removal is forced. Only a timeout of the
    // kill is final; after any other failure, the state is checked again below.
    if (is_up(live->record.state.phase))
      if (auto killed = co_await kill(live, "KILL"); !killed && killed.error().code == Code::kTimeout)
        co_return killed;
    auto lock = co_await live->mutex.lock(host_.loop);
    if (force && lifecycle::is_active(live->state()) && attempt < kMaxKills) continue;
    co_return co_await deps_.driver.handle_now(live, lifecycle::RemovalStarted{volumes}, std::move(lock));
  }
}

Task<Result<int>> Lifecycle::wait(LivePtr live, WaitUntil condition, std::function<bool()> is_cancelled) {
  const uint64_t run = live->exit_count;
  const auto is_met = [&] {
    if (live->removed || condition == WaitUntil::kRemoved) return live->removed;
    return live->exit_count != run ||
           (condition == WaitUntil::kNotRunning && lifecycle::is_stopped(live->state()));
  };
  while (!is_met()) {
    if (is_cancelled && is_cancelled()) co_return fail(Code::kCancelled, "the client disconnected");
    // A cancellation sends no notification, so it is polled.
    co_await live->changed.wait(host_.loop, is_cancelled ? std::optional<Duration>(30s) : std::nullopt);
  }
  co_return live->record.state.exit_code;
}

Task<void> Lifecycle::interrupt_all(int max_seconds) {
  return stop_all(lifecycle::StopCause::kInterruption, max_seconds);
}

Task<void> Lifecycle::stop_for_shutdown(int max_seconds) {
  // After this call, a stop command keeps the desired state, and no exit triggers a restart. The cause is
  // kStopCommand, because kInterruption would not cancel a pending restart.
  deps_.driver.begin_stopping_containers();
  co_await stop_all(lifecycle::StopCause::kStopCommand, max_seconds);
}

// Returns the shorter of the container's stop timeout and `max_seconds`. A negative number means no limit.
static int limited_stop_timeout(const Container& c, int max_seconds) {
  const int configured = c.config.stop_timeout.value_or(10);
  if (max_seconds < 0) return configured;
  return configured < 0 ? max_seconds : std::min(configured, max_seconds);
}

Task<void> Lifecycle::stop_all(lifecycle::StopCause cause, int max_seconds) {
  const auto stop_one = [&](LivePtr live) -> Task<void> {
    const lifecycle::StopRequested request{cause, limited_stop_timeout(live->record, max_seconds)};
    if (const auto stopped = co_await deps_.driver.handle(live, request); has_failed(stopped))
      log::warn("failed to stop a container",
                {{"container", live->record.id}, {"error", stopped.error().message}});
  };
  Scope stops;
  for (const auto& live : deps_.records.snapshot())
    if (is_running(live->record.state.phase)) stops.spawn(stop_one(live));
  co_await stops.join();
}

Task<void> Lifecycle::kill_build_containers() {
  for (const auto& live : deps_.records.snapshot())
    if (live->record.is_build_step && is_up(live->record.state.phase))
      (void)co_await kill(live, "KILL");  // the next daemon removes it in any case
}

Task<void> Lifecycle::on_exit(std::string id) {
  const LivePtr live = deps_.records.get(id);
  if (!live) co_return;
  auto lock = co_await live->mutex.lock(host_.loop);
  // The report may be about a run that was torn down while this waited for the mutex. A teardown and a start
  // both delete the exit file, so one that still exists belongs to the current run.
  const auto exit_code = host_.runtime.recorded_exit(id);
  if (!exit_code) co_return;
  const lifecycle::Exited exited{*exit_code, host_.runtime.was_oom_killed(host_.paths.dir(id))};
  if (auto handled = co_await deps_.driver.handle_now(live, exited, std::move(lock)); !handled)
    log::warn("failed to remove a container after its exit",
              {{"container", id}, {"error", handled.error().message}});
}

Task<void> Lifecycle::on_oom_kill(std::string id) {
  if (const LivePtr live = deps_.records.get(id))
    (void)co_await deps_.driver.handle_now(live, lifecycle::OomKilled{});  // none of its actions can fail
}

}  // namespace panal
