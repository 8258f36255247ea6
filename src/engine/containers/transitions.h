// Keeps requests from observing a container between two steps of a start, an exit or a restart. Docker holds
// the container's lock during each of them, and clients rely on that.
#pragma once
#include "engine/containers/live_container.h"

namespace panal {

// A request then proceeds with the state that it finds, so that a blocked start can still be inspected.
inline constexpr Duration kTransitionTimeout = 10s;

// Waits until the container is in no transition, and does not suspend otherwise. The caller must not hold the
// container's mutex.
Task<void> wait_for_transition(Loop& loop, LivePtr live);
// Also waits for the rest of startup_grace_left().
Task<void> wait_for_startup_grace(Loop& loop, LivePtr live);

}  // namespace panal
