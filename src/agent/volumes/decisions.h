// The decisions that a node makes about its copy of a volume. These functions do no I/O.
#pragma once
#include "agent/volumes/copy.h"

namespace panal {

// ---- Assignments. `assigned` is the state of a volume that the leader has just sent, and `known` the one
// that the node had before.

// Whether `assigned` precedes `known` in a way that could permit a second writer. A deposed leader can send
// such a state. Other steps back are accepted, because they also follow the restore of a swarm's backup.
bool is_outdated(const ClusterVolume& assigned, const ClusterVolume& known);
// Whether the work for the node's current role must end.
bool starts_new_term(const ClusterVolume& assigned, const ClusterVolume& known, const std::string& node_id);
// Whether a replica holds writes that a failover has left behind.
bool has_diverged(const ClusterVolume& volume, const DataVersion& version);

// ---- Snapshots

// Returns the trees that are named, the latest, or a possible base of the next transfer.
std::set<std::string> needed_trees(const VolumeCopy& copy);
bool is_valid_snapshot_name(const std::string& name);
SnapshotId next_snapshot_id(const VolumeCopy& copy);

Duration slowest_transfer(const VolumeCopy& copy);
// Returns the time between snapshots. It grows so that a transfer takes at most half of it.
Duration effective_interval(Duration interval, Duration transfer);

// ---- Transfers

// What a replica has.
struct ReplicaContents {
  DataVersion version;
  std::vector<KeptSnapshot> named;
  bool supports_snapshots = false;
  bool checks_lineage = false, is_ahead = false;
};
// Returns the version that the replica should receive next. Returns nullopt if the replica is current, or
// if this node has no tree for the latest snapshot. Named snapshots come first and in order, so that the
// replica can keep them without ever going back in time.
std::optional<DataVersion> next_version_to_send(const VolumeCopy& copy, const ReplicaContents& replica);
// Fails if the replica denies having the snapshot that it has just acknowledged, which is `delivered`.
Result<> check_delivery(const SnapshotId& delivered, const ReplicaContents& replica);

inline constexpr ErrorReason kWouldLoseSnapshots{"the target cannot keep the named snapshots"};
// Fails if the replica lacks a named snapshot and cannot receive it, so that a move would lose it. The
// replica must have seen the current names.
Result<> check_move_target(const VolumeCopy& copy, const ReplicaContents& replica);

}  // namespace panal
