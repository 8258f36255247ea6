// Reconciles cluster volumes as the first stage of a planning pass: it creates, moves, fails over and
// replicates them. The orchestrator and the scheduler then follow the result (swarm/volumes/task_rules.h). It
// does no I/O. docs/internals/volumes.md describes the protocol.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// Adds the cluster volumes that the spec mounts to the subjects of a pass.
void add_mounted_volumes(const Store& store, const TaskSpec& spec, std::set<std::string>& subjects);
// Completes the subjects of a pass, so that volumes are always reconciled together with their services.
void add_volume_subjects(const Store& store, std::set<std::string>& subjects);

void reconcile_volumes(Draft& draft, const VolumeObservations& observations);

}  // namespace panal
