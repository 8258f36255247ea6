// Renders volumes as the API returns them. docs/reference/api.md describes the Status of a cluster volume.
// In a swarm, the volumes of the `panal` driver belong to the swarm instead of the engine.
#pragma once
#include "api/api.h"
#include "base/json.h"
#include "swarm/volumes/summary.h"

namespace panal {

// Returns the summary of the named cluster volume, or of all if `name` is empty. It returns none unless this
// node is a manager, and contacts the leader only if there is such a volume. A summary of all volumes also
// calls forget_removed_local_volumes().
Task<std::vector<VolumeSummary>> summarize_volumes(ApiDeps& deps, std::string name = {});

// Returns the cluster volume of that name in this manager's store. Returns null on other nodes.
const ClusterVolume* find_cluster_volume(const ApiDeps& deps, const std::string& name);
// Returns a cluster volume in the form of the engine's volumes. It has a mount point only on its primary.
Volume as_engine_volume(const ApiDeps& deps, const ClusterVolume& volume);

JsonObject volume_json(const ApiDeps& deps, const Volume& volume);
// Returns the part of the Status that a node knows without a manager, or nullopt if it has no copy.
std::optional<JsonObject> local_status_json(const ApiDeps& deps, const std::string& name);
// Describes a failover that has not taken place. `lost_since` is unset if it would lose nothing.
JsonObject failover_json(const Store& store, const std::string& volume, const std::string& node_id,
                         std::optional<WallTime> lost_since);
// Includes the Status.
JsonObject volume_json(const ApiDeps& deps, const VolumeSummary& summary);

}  // namespace panal
