// Derives the facts about a container from its record and its history. This code does no I/O.
#pragma once
#include <set>

#include "agent/facts/run_history.h"

namespace panal {

// Returns false for a swarm task, and for a container that Panal runs for itself.
bool is_standalone_workload(const Container& c);
// Returns true if the container can serve a port without a socket that the host sees. It may then forward
// connections in the kernel, or its runtime has a network stack of its own.
bool may_hide_sockets(const Container& c);
// Returns the TCP ports inside the running container that are published on the host.
std::set<uint16_t> host_published_ports(const Container& c);

// Returns nullopt for a container that is not reported. The result has no listeners.
std::optional<ContainerFacts> make_container_facts(const Container& c, const lifecycle::Memory& memory,
                                                   const RunHistory& history,
                                                   const std::set<uint16_t>& routed_ports);

}  // namespace panal
