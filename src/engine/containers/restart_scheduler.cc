#include "engine/containers/restart_scheduler.h"

#include <algorithm>

namespace panal {

static constexpr Duration kDependencyTimeout = 30s;

void RestartScheduler::schedule(const LivePtr& live, Duration delay) {
  const std::string& id = live->record.id;
  cancel_timer(id);
  timers_[id] = loop_.call_after(delay, [this, id] {
    timers_.erase(id);
    if (LivePtr due = records_.get(id)) scope_.spawn(restart_when_ready(std::move(due)));
  });
}

void RestartScheduler::cancel_timer(const std::string& id) {
  if (const auto timer = timers_.extract(id)) loop_.cancel(timer.mapped());
}

void RestartScheduler::on_started(const Container& started) {
  const auto is_started = [&](const std::string& reference) {
    const auto found = records_.find(reference);
    return found && (*found)->record.id == started.id;
  };
  std::vector<LivePtr> dependents;
  for (const auto& [id, timer] : timers_)
    if (LivePtr live = records_.get(id);
        live && std::ranges::any_of(start_dependencies(live->record), is_started))
      dependents.push_back(std::move(live));
  for (const auto& live : dependents) {
    cancel_timer(live->record.id);
    scope_.spawn(restart_when_ready(live));
  }
}

// Restarts the container once restarts are not suspended and the dependencies that are about to start have
// done so. The wait for them is limited because they may fail or form a cycle; the start then fails and is
// retried.
Task<void> RestartScheduler::restart_when_ready(LivePtr live) {
  using lifecycle::State;
  // This waits until no caller of suspend() holds the lock.
  (co_await suspension_.lock(loop_)).release();
  const MonoTime deadline = loop_.now() + kDependencyTimeout;
  for (const auto& reference : start_dependencies(live->record)) {
    while (live->state() == State::kRestarting && !stopping_ && loop_.now() < deadline) {
      const LivePtr dependency = records_.find(reference).value_or(nullptr);
      if (!dependency || dependency == live || is_up(dependency->record.state.phase)) break;
      const State state = dependency->state();
      // Only a dependency that is starting or may restart is worth waiting for.
      if (state != State::kExiting && state != State::kRestarting && state != State::kStarting) break;
      co_await dependency->changed.wait(loop_, 1s);
    }
  }
  co_await restart_(live);
}

}  // namespace panal
