// Starts containers without a command: by their restart policy, at daemon startup, and after a container
// whose namespaces they share has restarted.
#include <algorithm>

#include "base/log.h"
#include "engine/containers/containers.h"

namespace panal {

// As in Docker, the backoff doubles from 100 ms to one minute, and a run of ten seconds resets it.
void Containers::schedule_restart(LivePtr live) {
  const bool first = live->restart_delay == Duration{0};
  live->restart_delay = first ? 100ms : std::min<Duration>(live->restart_delay * 2, 60s);
  live->restart_timer = loop_.call_after(live->restart_delay, [this, live] {
    live->restart_timer.reset();
    scope_.spawn(restart_when_ready(live));
  });
}

// Waits for dependencies that are starting, too. The wait is limited because they may fail or form a cycle;
// the start then fails and is retried.
Task<void> Containers::restart_when_ready(LivePtr live) {
  (co_await adoption_.lock(loop_)).release();
  const MonoTime deadline = loop_.now() + 30s;
  const auto should_wait = [&] {
    return live->record.state.phase == Phase::kRestarting && !stopping_ && loop_.now() < deadline;
  };
  for (const auto& name : start_dependencies(live->record))
    while (should_wait()) {
      const auto other = find(name);
      if (!other || *other == live || is_up((*other)->record.state.phase)) break;
      const bool is_starting = (*other)->record.state.phase == Phase::kRestarting || (*other)->mutex.locked();
      if (!is_starting) break;
      (void)co_await (*other)->changed.wait(loop_, 1s);
    }
  auto lock = co_await live->mutex.lock(loop_);
  if (live->removed || live->record.state.phase != Phase::kRestarting || stopping_) co_return;
  auto started = co_await start_locked(live);
  if (!started && !live->removed)
    log::warn("msg=\"failed to restart the container\" container={} error=\"{}\"", live->record.id,
              started.error().message);
}

// Called when `c` has started. Containers that wait for it skip their backoff. Containers in the namespaces
// of its previous run are stopped, so that their restart policy moves them to the new ones.
void Containers::notify_dependents(const Container& c) {
  const auto is_this_container = [&](const std::string& name) {
    const auto found = find(name);
    return found && (*found)->record.id == c.id;
  };
  std::vector<LivePtr> waiting, sharing;
  for (const auto& [id, other] : containers_) {
    const Phase phase = other->record.state.phase;
    if (phase == Phase::kRestarting && other->restart_timer &&
        std::ranges::any_of(start_dependencies(other->record), is_this_container))
      waiting.push_back(other);
    if (is_up(phase) && std::ranges::any_of(namespace_dependencies(other->record), is_this_container))
      sharing.push_back(other);
  }
  for (const auto& other : waiting) {
    loop_.cancel(*std::exchange(other->restart_timer, std::nullopt));
    scope_.spawn(restart_when_ready(other));
  }
  for (const auto& other : sharing) scope_.spawn(rejoin_namespaces(other));
}

Task<void> Containers::rejoin_namespaces(LivePtr live) {
  const uint64_t run = live->exit_count;
  auto lock = co_await live->mutex.lock(loop_);
  if (live->exit_count != run || !is_up(live->record.state.phase) || stopping_) co_return;
  Container interrupted = live->record;
  interrupted.state.interrupted = true;
  if (!should_restart(interrupted, Trigger::kExit))
    co_return;  // without a policy it keeps running, as in Docker
  live->interrupted = true;
  if (auto stopped = co_await stop_locked(live, std::nullopt, "", std::nullopt, lock); !stopped)
    log::warn(
        "msg=\"failed to stop a container that shares a namespace with a stopped container\" container={} "
        "error=\"{}\"",
        live->record.id, stopped.error().message);
}

}  // namespace panal
