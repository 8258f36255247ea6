// Translates changes of the replicated store into Docker's swarm-scoped events. The events depend only on the
// store, so every manager emits the same ones.
#pragma once
#include <vector>

#include "engine/events.h"
#include "store/store.h"

namespace panal {

// Returns the events for the objects in `store.replaced`. If an event has no time, the caller uses the
// current time.
std::vector<EngineEvent> cluster_events(const Store& store);

}  // namespace panal
