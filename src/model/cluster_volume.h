// Cluster volumes are the volumes of the driver "panal". Each has one primary node, where its tasks run, and
// asynchronous replicas on other nodes. The store holds only what changes rarely: snapshots and lag travel in
// the nodes' reports (swarm/volumes/report.h). docs/internals/volumes.md describes the protocol.
#pragma once
#include <compare>

#include "model/cluster.h"

namespace panal {

constexpr const char* kClusterVolumeDriver = "panal";

// Identifies a state of a volume's data. The primary of `epoch` took the snapshot. Its numbers start at 1.
struct SnapshotId {
  uint64_t epoch = 0, number = 0;
  bool is_set() const { return epoch != 0; }
  auto operator<=>(const SnapshotId&) const = default;
};

enum class FailoverMode { kManual, kAuto };
std::string_view name_of(FailoverMode);
bool from_name(std::string_view, FailoverMode&);

// One part of a schedule, such as "daily:7": one copy for each period, of which the newest `count` are kept.
struct RetentionRule {
  std::string name;  // "hourly", "daily", "weekly" or "monthly"
  Duration period{};
  uint32_t count = 0;
  bool operator==(const RetentionRule&) const = default;
};

// The parsed driver options. See swarm/volumes/options.h.
struct VolumeOptions {
  uint32_t replicas = 1;  // in addition to the primary
  Duration interval = std::chrono::minutes(5);
  FailoverMode failover = FailoverMode::kManual;
  Duration max_pause = std::chrono::seconds(1);
  std::vector<RetentionRule> keep = {};  // named snapshots
  std::string backup_directory = {};     // an absolute path on the primary; empty: no scheduled backups
  std::vector<RetentionRule> backup_keep = {};
  uint64_t size_bytes = 0;  // the limit of the data, without snapshots; 0: none
  Duration max_lag = {};    // of a replica that an automatic failover may promote; 0: ten intervals
  bool operator==(const VolumeOptions&) const = default;
};

enum class EpochCause { kCreate, kMove, kFailover };
std::string_view name_of(EpochCause);
bool from_name(std::string_view, EpochCause&);

// Records how a node became the primary.
struct EpochStart {
  uint64_t epoch = 0;
  std::string node_id;
  EpochCause cause = EpochCause::kCreate;
  // The snapshot that the node had reported. After a failover, it may have received a later one since.
  SnapshotId base = {};
  WallTime time = {};
  WallTime data_time = {};  // after a failover: writes after this time may be missing
  bool operator==(const EpochStart&) const = default;
};

enum class VolumeOperationKind {
  kCreate,  // The primary creates an empty volume. Nothing else ever permits that.
  kAdopt,   // The primary converts its local volume of the same name.
  kMove,    // The primary hands the volume over to `target`.
};
std::string_view name_of(VolumeOperationKind);
bool from_name(std::string_view, VolumeOperationKind&);

enum class VolumeOperationPhase {
  kPreparing,  // The tasks keep running. Only a move has this phase, in which the primary copies ahead.
  kStopping,   // The leader stops the tasks.
  kExecuting,  // The tasks have ended. The primary starts no container on the volume, and does the work.
};
std::string_view name_of(VolumeOperationPhase);
bool from_name(std::string_view, VolumeOperationPhase&);

// A creation, adoption or move that the primary carries out. Tasks keep running only in the phase kPreparing.
// The leader may cancel the operation by removing it from the volume.
struct VolumeOperation {
  uint64_t id = 0;  // unique within the volume
  VolumeOperationKind kind = VolumeOperationKind::kCreate;
  VolumeOperationPhase phase = VolumeOperationPhase::kPreparing;
  std::string target = {};    // a node ID
  bool is_requested = false;  // by a user or a rebalance, so it goes on although the primary is eligible
  WallTime started = {};
  // Coarse progress for task messages. Assignments omit these three.
  uint64_t copied_bytes = 0, total_bytes = 0;
  std::string error = {};  // why the operation is stalled
  bool operator==(const VolumeOperation&) const = default;
};

// The outcome of the latest operation, for the user who waits for it.
struct VolumeOperationResult {
  uint64_t id = 0;
  VolumeOperationKind kind = VolumeOperationKind::kCreate;
  std::string target = {};
  std::string error = {};  // empty: it succeeded
  WallTime time = {};
  bool operator==(const VolumeOperationResult&) const = default;
};

// A node that could not take a copy. The leader prefers other nodes, and tries this one again after a
// backoff.
struct VolumeNodeFailure {
  std::string node_id, error;
  uint32_t count = 0;
  WallTime time = {};
  bool operator==(const VolumeNodeFailure&) const = default;
};

// A local volume in which a node keeps writes that a failover left behind.
struct DivergedVolume {
  std::string node_id, name;
  auto operator<=>(const DivergedVolume&) const = default;
};

// The commands that run in a service's container before and after each snapshot.
struct SnapshotHooks {
  std::string service_id, pre, post;
  bool operator==(const SnapshotHooks&) const = default;
};

// Marks a volume that a user has removed, but can still undelete. It has another name meanwhile, and its
// nodes keep their roles, so that even those which do not know this mark keep their copies.
struct VolumeRemoval {
  std::string name;  // before the removal
  WallTime time = {};
  bool operator==(const VolumeRemoval&) const = default;
};

// The options that a volume had until a service's mount declared others. A rollback restores them.
struct ReplacedVolumeOptions {
  std::string service;  // its name; set instead of `declared` if the service had declared nothing
  std::map<std::string, std::string> declared, actual;
  bool operator==(const ReplacedVolumeOptions&) const = default;
};

struct ClusterVolume {
  PANAL_RECORD(ClusterVolume);
  Meta meta;  // Nodes key their data by the ID, because a name can be used again.
  std::string name;
  Labels labels;
  std::map<std::string, std::string> driver_options;  // as the user wrote them
  VolumeOptions options;
  std::vector<ReplacedVolumeOptions> replaced_options;  // the latest ones, oldest first
  std::vector<SnapshotHooks> hooks;                     // sorted by service ID

  std::string primary;              // a node ID; empty until a node is chosen, and after the removal
  uint64_t epoch = 0;               // the fencing token; it increases with each new primary
  bool has_data = false;            // the creation or adoption has finished
  std::vector<EpochStart> history;  // the latest epochs; the last entry is the current one
  std::vector<std::string> replicas;
  // Nodes that must delete their copy, after they have saved any diverged data. A node stays here until it
  // reports neither a copy nor diverged data. Without this order, a node never deletes a copy.
  std::vector<std::string> retired;
  // The replicas whose lag exceeded `max_lag` when the primary last ran. Assignments omit them.
  std::vector<std::string> stale_replicas;
  std::optional<VolumeRemoval> removal;
  // The removal is final, and the name is free. All nodes are retired and save nothing.
  bool is_removed = false;

  std::optional<VolumeOperation> operation;
  // The ID of the latest operation, even if it has ended. The next operation increments it.
  uint64_t operation_count = 0;
  VolumeOperationResult last_result;
  // A user's request to fail over to this node. It waits for the lease to expire.
  std::string failover_target;
  std::vector<DivergedVolume> diverged;
  std::vector<VolumeNodeFailure> failures;  // the latest ones, oldest first; assignments omit them
  // Why the volume cannot serve tasks or has too few replicas. Assignments omit both.
  std::string wait_reason, replica_warning;

  // The primary is known to stop its tasks when the lease expires. The leader never fails over on its own
  // before that.
  bool is_lease_enforced = false;
  // Nonzero while the primary may hold an extended lease, which covers a daemon restart. Each extension has
  // a higher value.
  uint64_t lease_extension = 0;
  bool operator==(const ClusterVolume&) const;
};

enum class VolumeRole { kNone, kPrimary, kReplica, kRetired };
// The target of a move counts as a replica.
VolumeRole role_of(const ClusterVolume& volume, const std::string& node_id);
// Returns the nodes that have a role. Each receives the volume in its assignments.
std::vector<std::string> member_nodes(const ClusterVolume& volume);
// Whether the volume's current data descends from `snapshot`. Otherwise, or if the history is too short to
// tell, a copy in that state has diverged.
bool descends_from(const ClusterVolume& volume, const SnapshotId& snapshot);
// Returns the start of an epoch, or null if the history no longer has it.
const EpochStart* find_epoch(const ClusterVolume& volume, uint64_t epoch);

}  // namespace panal
