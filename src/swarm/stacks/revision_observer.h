// Finds out on the leader which specs and revisions work, whichever client has written them, and what their
// tasks have shown. It uses the judge of deployments, without their deadlines.
#pragma once
#include "swarm/verdict/service_ports.h"

namespace panal::stacks {

// A failure within this time is put down to the revision, even if its services have worked at first.
constexpr Duration kRevisionProbation = std::chrono::minutes(10);

// Returns what the history does not have yet. The planner must have nothing left to do.
std::optional<StackObservation> observe_stack(const Store& store, const LeaderFacts& facts,
                                              const StackHistory& history, WallTime now);

}  // namespace panal::stacks
