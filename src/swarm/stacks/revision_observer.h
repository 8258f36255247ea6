// Finds out on the leader which specs and revisions work, so that a rollback can return to one of those.
#pragma once
#include "swarm/verdict/service_ports.h"

namespace panal {

// A failure within this time is put down to the revision, even if its services have worked at first.
constexpr Duration kRevisionProbation = std::chrono::minutes(10);

// Returns what the history does not have yet. The planner must have nothing left to do.
std::optional<StackObservation> observe_stack(const Store& store, const LeaderFacts& facts,
                                              const StackHistory& history, WallTime now);

}  // namespace panal
