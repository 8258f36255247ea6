// Recognizes the registries that would be lost with the swarm. It does no I/O.
#pragma once
#include "store/store.h"

namespace panal {

// Whether the image's registry has a loopback address, or the name or address of a node or of a route.
// `store` is null outside a swarm.
bool is_in_own_registry(const Store* store, const std::string& reference);

}  // namespace panal
