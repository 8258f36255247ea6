// What happened to the objects of the swarm, as Docker's events tell it: the same on every manager.
#pragma once
#include <vector>

#include "engine/events.h"
#include "store/store.h"

namespace panal {

/// Events for what `store` has replaced last. One without a time is of now.
std::vector<EngineEvent> cluster_events(const Store& store);

}  // namespace panal
