#include "engine/containers/transitions.h"

namespace panal {

static bool is_in_transition(const LiveContainer& live) {
  using lifecycle::State;
  const State state = live.state();
  if (state == State::kStarting || state == State::kExiting) return true;
  if (state == State::kRestarting && live.memory.resuming) return true;
  // `docker restart` is between its stop and its start.
  return live.pending_restarts > 0 && !is_up(live.record.state.phase) && !live.removed;
}

Task<void> wait_for_transition(Loop& loop, LivePtr live) {
  const MonoTime deadline = loop.now() + kTransitionTimeout;
  while (is_in_transition(*live) && loop.now() < deadline)
    co_await live->changed.wait(loop, deadline - loop.now());
}

Task<void> wait_for_startup_grace(Loop& loop, LivePtr live) {
  co_await wait_for_transition(loop, live);
  const MonoTime end = loop.now() + startup_grace_left(live->record, loop.wall_now());
  while (lifecycle::is_active(live->state()) && loop.now() < end)
    co_await live->changed.wait(loop, end - loop.now());
}

}  // namespace panal
