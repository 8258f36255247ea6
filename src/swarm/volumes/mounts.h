// Finds the cluster volumes that services mount. A mount without a driver refers to a cluster volume if one
// has that name, which is how a stack file uses an external volume.
#pragma once
#include "store/store.h"

namespace panal {

// Service labels with a command that runs in the container before and after each snapshot.
constexpr const char* kPreSnapshotLabel = "panal.snapshot.pre";
constexpr const char* kPostSnapshotLabel = "panal.snapshot.post";

bool is_cluster_mount(const Store& store, const Mount& mount);
// Returns the names sorted and without duplicates. A volume may not exist yet.
std::vector<std::string> cluster_volume_names(const Store& store, const TaskSpec& spec);
// Whether the spec mounts `name` as a cluster volume. Another kind of volume with that name does not count.
bool mounts_volume(const Store& store, const TaskSpec& spec, const std::string& name);
// Returns the services whose current spec mounts the cluster volume.
std::vector<const Service*> services_mounting(const Store& store, const std::string& name);

// Volumes and services that are connected by mounts. They must all be on one node.
struct SharedVolumes {
  std::set<std::string> volume_ids, service_ids;
};
SharedVolumes find_shared_volumes(const Store& store, const ClusterVolume& volume);

// On a node. The value has the names or patterns of cluster volumes, separated by commas.
constexpr const char* kVolumeReplicasLabel = "panal.volume-replicas";
// Fails if the labels change the node's label to a pattern that no volume name can match.
Result<> check_volume_replicas_label(const Node& node, const Labels& labels);
// Whether the node's label lets it keep a replica of the volume although it cannot run its services.
bool accepts_replica(const Node& node, const std::string& volume_name);

// Returns the node's name for a message, or its ID if it was removed.
std::string node_name(const Store& store, const std::string& node_id);

}  // namespace panal
