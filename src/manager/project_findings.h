// Compares the containers at the projects' homes with those that their last deployments have left. This code
// does no I/O.
#pragma once
#include "swarm/verdict/findings.h"

namespace panal {

// Returns the project's current release, or null if it is unknown which containers its home should have.
const RecordedHome* find_settled_home(const StackHistory& history, WallTime now);

// Adds an entry to `findings.containers` for each service at home that differs, and for each other node that
// runs such services. The entry has no status, so it takes no part in the verdicts. Its ID is that of the
// unexpected container, and is empty if one is missing.
void add_changed_containers(const Store& store, const ReportedFacts& facts, WallTime now,
                            WorkloadFindings& findings);

// Adds an entry for each service whose container is missing or was never started, because a deployment, an
// undo or a rollback has failed. Nodes report neither. The entry has the status kNotStarted and no ID.
void add_unstarted_containers(const Store& store, const ReportedFacts& facts, WallTime now,
                              WorkloadFindings& findings);
inline bool is_unstarted_service(const ContainerFacts& facts) {
  return facts.status == ContainerStatus::kNotStarted && facts.id.empty();
}

}  // namespace panal
