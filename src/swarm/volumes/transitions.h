// The changes of a volume's record that both users' requests and the leader make. They keep the record
// consistent: a node has one role, epochs only increase, and no node with a copy is forgotten.
//
// A retired node must delete its copy. An operation is a creation, an adoption or a move.
#pragma once
#include "model/cluster_volume.h"

namespace panal {

// How long a removed volume can be undeleted.
constexpr Duration kRemovalDelay = std::chrono::days(7);

// Makes `start.node_id` the primary. The previous primary becomes a replica, or is retired if the volume has
// no data yet. Any operation must have been finished. The new epoch is at least `start.epoch`.
void start_epoch(ClusterVolume& volume, EpochStart start);
// Starts the operation in which `node_id` creates or adopts a volume that has no data yet. The node becomes
// the primary, and an operation in progress fails.
void start_creation(ClusterVolume& volume, const std::string& node_id, VolumeOperationKind kind,
                    WallTime now);
void start_move(ClusterVolume& volume, const std::string& target, WallTime now);
// Ends the current operation, if any. An empty `error` means success. The target of a move remains a replica,
// because it may have the only other copy.
void finish_operation(ClusterVolume& volume, std::string error, WallTime now);

void add_replica(ClusterVolume& volume, const std::string& node_id);
// Orders the node to delete its copy. See ClusterVolume::retired.
void retire_node(ClusterVolume& volume, const std::string& node_id);
// Frees the volume's name by renaming it, and ends its schedules and its lease. The nodes keep their copies.
void start_removal(ClusterVolume& volume, WallTime now);
// Frees the volume's name, and retires all its nodes.
void mark_removed(ClusterVolume& volume, WallTime now);

inline bool is_moving(const ClusterVolume& volume) {
  return volume.operation && volume.operation->kind == VolumeOperationKind::kMove;
}

}  // namespace panal
