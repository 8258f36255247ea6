// Derives the events of cluster volumes from a write to the store, so that every manager emits the same ones.
// As for local volumes, an event's actor ID is the volume's name.
#pragma once
#include "engine/events.h"
#include "store/store.h"

namespace panal {

// `change` holds the volume's ID and its value before the write, and `store` already has the new value.
void append_volume_events(const Store& store, const Replaced& change, std::vector<EngineEvent>& out);

}  // namespace panal
