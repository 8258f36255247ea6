// Inspects the sockets of a task's container to decide when, and over which protocols, it can receive
// connections.
#pragma once
#include "model/container.h"
#include "swarm/assignments.h"

namespace panal {

// Returns true once the task may receive connections. `waited` is the time for which the caller has waited
// for that. SwarmKit routes clients to a task without a health check as soon as its process starts, so every
// update refuses some connections. Panal waits until the task listens on its published TCP ports. A task that
// is only on an overlay network must listen on a port that its image exposes, or on any port if there is
// none. The wait has a timeout; a task that starts more slowly needs a health check. With a health check, the
// result is always true, and the caller must check the health.
bool is_accepting_connections(const Container& container, const Assignments& assignments, bool is_on_overlay,
                              Duration waited);

// Returns true if the task listens on all its published ports over IPv6. IPv6 clients then reach it directly
// and keep their source addresses; otherwise their connections are proxied.
bool listens_on_ipv6(const Container& container, const Assignments& assignments);

}  // namespace panal
