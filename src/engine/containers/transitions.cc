#include "engine/containers/transitions.h"

namespace panal {

static bool is_in_transition(const LiveContainer& live) {
  using lifecycle::State;
  const State state = live.state();
  if (state == State::kStarting || state == State::kExiting) return true;
  if (state == State::kRestarting && live.memory.resuming) return !live.memory.hold;
  // `docker restart` is between its stop and its start.
  return live.pending_restarts > 0 && !is_up(live.record.state.phase) && !live.removed;
}

Task<void> wait_for_transition(Loop& loop, LivePtr live) {
  co_await live->changed.wait_until(loop, [&] { return !is_in_transition(*live); }, kTransitionTimeout);
}

Task<void> wait_for_startup_grace(Loop& loop, LivePtr live) {
  co_await wait_for_transition(loop, live);
  const auto is_inactive = [&] { return !lifecycle::is_active(live->state()); };
  co_await live->changed.wait_until(loop, is_inactive, startup_grace_left(live->record, loop.wall_now()));
}

}  // namespace panal
