// What a node reports to the leader about its copies of cluster volumes. Reports travel in the agent's
// session and are never stored, so snapshots cause no Raft writes. A new leader learns them again when the
// nodes connect.
#pragma once
#include "base/result.h"
#include "model/cluster_volume.h"

namespace panal {

// The primary's view of one replica.
struct ReplicaProgress {
  std::string node_id;
  SnapshotId snapshot = {};  // the newest one that the replica has confirmed
  // The replica has every write before this time. It also advances when the primary finds no change.
  WallTime synced_at = {};
  std::string error = {};  // why the last transfer failed
  bool operator==(const ReplicaProgress&) const = default;
};

enum class OperationState {
  kRunning,
  kPrepared,  // The target of a move has a complete copy, and little remains to be sent.
  kDone,      // For a move: the target has synced the final snapshot, which is the report's `snapshot`.
  kFailed,    // The data is as it was before. A transient error is kRunning with an `error` instead.
};
std::string_view name_of(OperationState);
bool from_name(std::string_view, OperationState&);

// The primary's progress with ClusterVolume::operation.
struct OperationProgress {
  uint64_t id = 0;  // 0: none
  OperationState state = OperationState::kRunning;
  uint64_t copied_bytes = 0, total_bytes = 0;
  std::string error = {};
  bool operator==(const OperationProgress&) const = default;
};

struct NamedSnapshot {
  std::string name;
  WallTime time = {};
  uint64_t size_bytes = 0;  // the space that its removal would free; only a listing of snapshots has it
  bool operator==(const NamedSnapshot&) const = default;
};

// A reason why a volume's data is not protected as configured, as its primary sees it.
struct VolumeProblem {
  // "backup", "scheduled-snapshot", "snapshot", "hook", "verification", "damage", "full", "size" or "stale".
  // It is a string, because a newer node may report other kinds.
  std::string kind;
  std::string message;
  std::string fix = {};  // a command for a manager; empty if the message says what a person must do
  WallTime since = {};
  bool operator==(const VolumeProblem&) const = default;
};

// A node reports each volume that it is assigned or has a copy of.
struct VolumeReport {
  std::string volume_id;
  uint64_t epoch = 0;     // the highest one that the node has seen
  bool has_copy = false;  // the node has data of the volume, complete or not
  // On a replica: the snapshot that it could be promoted with; unset if it has no complete one. On the
  // primary: its latest snapshot.
  SnapshotId snapshot = {};
  WallTime snapshot_time = {};  // on the clock of the primary that took it
  uint64_t size_bytes = 0;
  uint64_t snapshot_bytes = 0;   // what the snapshots use in addition to `size_bytes`
  bool is_out_of_space = false;  // the copy does not fit on this node, so the leader picks another one
  // Why the node cannot use its copy. On the primary, this means that tasks cannot start.
  std::string error = {};
  std::vector<std::string> diverged = {};  // the local volumes with writes that a failover left behind
  std::vector<NamedSnapshot> named_snapshots = {};

  // A replica repeats what the primary last told it, so that a new leader knows of newer replicas.
  std::vector<ReplicaProgress> replicas = {};

  // Only the primary sets the remaining fields.
  OperationProgress operation = {};
  Duration last_pause = {};  // how long the last snapshot froze the volume's containers
  Duration interval = {};    // in effect; it grows if transfers are slow
  // The message of each problem, for managers before 0.9.0, and hints that are no problems.
  std::vector<std::string> warnings = {};
  std::vector<VolumeProblem> problems = {};
  // `last_verified` is when a verification last succeeded for a replica. It does not refer to backups.
  WallTime last_backup = {}, last_verified = {};
  bool operator==(const VolumeReport&) const = default;
};

// A complete copy that the swarm has not assigned to its node, such as that of a volume which is newer than
// the backup from which the swarm was restored.
struct UnlistedCopy {
  std::string volume_id, name;
  uint64_t size_bytes = 0;
  WallTime time = {};        // of its latest snapshot, or else of the volume's creation
  bool was_primary = false;  // It may then have writes after that time.
  bool operator==(const UnlistedCopy&) const = default;
};

// Each report replaces the node's previous one. The agent sends one at the start of each session, even
// without volumes, and then whenever it changes.
struct NodeVolumeReport {
  // The space that volumes could use on the node's disk, and the disk's size. Both are 0 if unknown.
  uint64_t free_bytes = 0, total_bytes = 0;
  // Why the node cannot take snapshots, if it is known that it cannot. It then supports only planned moves.
  std::string snapshot_error = {};
  std::vector<VolumeReport> volumes = {};
  std::vector<UnlistedCopy> unlisted = {};
  bool operator==(const NodeVolumeReport&) const = default;
};

// The leader's current knowledge of one volume.
struct VolumeStatus {
  ClusterVolume volume;
  // By node ID. A node that is down keeps its last report until the leader changes.
  std::map<std::string, VolumeReport> reports = {};
  std::string snapshot_error = {};  // of the primary
  // By node ID: the unlisted copies that have the volume's name, or that were renamed to make way for it.
  std::map<std::string, UnlistedCopy> namesakes = {};
};

// Returns the report's problem of this kind, or null.
const VolumeProblem* find_problem(const VolumeReport& report, std::string_view kind);

// Returns the time before which the replica has every write, or nullopt if it has no complete snapshot. Its
// lag is the time since then.
std::optional<WallTime> replica_synced_at(const VolumeStatus& status, const std::string& node_id);

std::string encode(const std::vector<VolumeStatus>& statuses);
Result<std::vector<VolumeStatus>> decode_volume_statuses(const std::string& bytes);

}  // namespace panal
