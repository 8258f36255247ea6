// Makes a cluster volume follow the options that the mounts of services declare. `volume create` also sets
// options, so a spec alone does not tell which ones a rollback must restore. The volume keeps those.
#pragma once
#include "store/store.h"

namespace panal {

// Returns the mount that describes the volume: the first one with options, or else the last one, or null.
const Mount* find_describing_mount(const Store& store, const ServiceSpec& spec, const std::string& name);

// Applies the options of `after` if they differ from those of `before`, which is null for a new service.
// Other updates keep what `volume create` has set.
Result<> apply_declared_options(const Store& store, const ServiceSpec* before, const ServiceSpec& after,
                                ClusterVolume& volume);
// Gives the volume the options and the replicas that it lacks, for a deployment whose mount is unchanged.
void repair_declared_options(const Store& store, const ServiceSpec& spec, ClusterVolume& volume);

// One service's part of a rollback. `from` is null if the rollback creates it, and `to` if it removes it.
struct SpecRollback {
  const ServiceSpec* from = nullptr;
  const ServiceSpec* to = nullptr;
};
// Returns the existing cluster volumes that either spec mounts.
std::vector<const ClusterVolume*> volumes_in_rollback(const Store& store, SpecRollback rollback);
// Restores the options that the volume had when the service last had the spec `to`.
void restore_declared_options(const Store& store, SpecRollback rollback, ClusterVolume& volume);

// Whether an unfinished update or deployment could return the volume to earlier options.
bool may_restore_options(const Store& store, const ClusterVolume& volume);
// Returns the options that the nodes apply. No rollback can restore what has expired, so the counts of `keep`
// and `backup` stay at their highest replaced values while an update or an awaited deployment has not
// succeeded.
VolumeOptions effective_volume_options(const Store& store, const ClusterVolume& volume);

}  // namespace panal
