// The requests that change a cluster volume's record in the store. They need a manager. A cluster volume is a
// swarm's volume with the `panal` driver: its primary node mounts it, and other nodes may hold replicas.
#pragma once
#include "api/api.h"
#include "swarm/control/volumes.h"

namespace panal {

// Creates the volume on this node if it accepts tasks, so that a container can mount it at once. If the
// volume already exists, the request changes only its options.
Task<Result<Volume>> create_cluster_volume(ApiDeps& deps, Call& call, control::VolumeRequest request);
// What a removal does if it cannot query the primary, which is the only node that knows whether a standalone
// container uses the volume.
enum class UnreachablePrimary { kRefuse, kIgnore };
// Fails while a service or a container uses the volume.
Task<Result<>> remove_cluster_volume(ApiDeps& deps, Call& call, std::string name,
                                     UnreachablePrimary unreachable, control::Deletion deletion);
// Gives the primary time to act on a committed change, so that a container there can mount the volume.
Task<void> wait_until_mountable(ApiDeps& deps, std::string name);
// Responds with the cluster volume that the path names, including its Status.
Task<Result<>> reply_with_cluster_volume(ApiDeps& deps, Call& call);

}  // namespace panal
