// Lives that follow without a command: repairs under a restart policy, what the daemon's start brings back,
// and those who live in another's namespaces.
#include <algorithm>

#include "base/log.h"
#include "engine/containers/containers.h"

namespace panal {

// 100 ms, doubled for each quick end up to a minute; a life of ten seconds starts over (Docker's
// restartmanager).
void Containers::schedule_restart(LivePtr live) {
  const bool first = live->restart_delay == Duration{0};
  live->restart_delay = first ? 100ms : std::min<Duration>(live->restart_delay * 2, 60s);
  live->restart_timer = loop_.call_after(live->restart_delay, [this, live] {
    live->restart_timer.reset();
    scope_.spawn(restart_later(live));
  });
}

// Those it cannot start without are on their way up themselves: it waits for them. One that does not come up
// in this time, or that waits for this one, is no reason to wait for ever: the start fails and is tried
// again.
Task<void> Containers::restart_later(LivePtr live) {
  (co_await adoption_.lock(loop_)).release();
  const MonoTime patient_until = loop_.now() + 30s;
  const auto waits = [&] {
    return live->c.state.phase == Phase::kRestarting && !stopping_ && loop_.now() < patient_until;
  };
  for (const auto& name : needs(live->c))
    while (waits()) {
      const auto other = find(name);
      if (!other || *other == live || is_up((*other)->c.state.phase)) break;
      const bool comes = (*other)->c.state.phase == Phase::kRestarting || (*other)->mutex.locked();
      if (!comes) break;
      (void)co_await (*other)->changed.wait(loop_, 1s);
    }
  auto held = co_await live->mutex.lock(loop_);
  if (live->removed || live->c.state.phase != Phase::kRestarting || stopping_) co_return;
  auto started = co_await start_locked(live);
  if (!started && !live->removed)
    log::warn("msg=\"failed to restart the container\" container={} error=\"{}\"", live->c.id,
              started.error().message);
}

// A new life of `c` has begun. Who waits for it need not wait for its own next try, and who lives in
// namespaces of the life before lives in dead ones: its policy brings it back into these.
void Containers::follow_start(const Container& c) {
  const auto leads_here = [&](const std::string& name) {
    const auto found = find(name);
    return found && (*found)->c.id == c.id;
  };
  std::vector<LivePtr> waiting, sharing;
  for (const auto& [id, other] : containers_) {
    const Phase phase = other->c.state.phase;
    if (phase == Phase::kRestarting && other->restart_timer &&
        std::ranges::any_of(needs(other->c), leads_here))
      waiting.push_back(other);
    if (is_up(phase) && std::ranges::any_of(shares_with(other->c), leads_here)) sharing.push_back(other);
  }
  for (const auto& other : waiting) {
    loop_.cancel(*std::exchange(other->restart_timer, std::nullopt));
    scope_.spawn(restart_later(other));
  }
  for (const auto& other : sharing) scope_.spawn(join_anew(other));
}

Task<void> Containers::join_anew(LivePtr live) {
  const uint64_t life = live->exits;
  auto held = co_await live->mutex.lock(loop_);
  if (live->exits != life || !is_up(live->c.state.phase) || stopping_) co_return;
  Container cut = live->c;
  cut.state.cut_short = true;
  if (!follows(cut, Moment::kEnd)) co_return;  // without a policy it stays as it is, as in Docker
  live->cut_short = true;
  if (auto ended = co_await stop_locked(live, std::nullopt, "", std::nullopt, held); !ended)
    log::warn(
        "msg=\"failed to stop a container that shares a namespace with a stopped container\" container={} "
        "error=\"{}\"",
        live->c.id, ended.error().message);
}

}  // namespace panal
