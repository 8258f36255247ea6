// This node's copy of one `panal` volume: the record that survives a reboot, and the state in memory that the
// components of this directory share. docs/internals/volumes.md describes its life.
//
// A term is the time for which a copy keeps one role in one epoch; see model/cluster_volume.h for both.
// A tree is the directory tree of one snapshot in the node's storage pool. A namesake is an unassigned copy
// that has the same name as another copy.
#pragma once
#include "agent/volumes/snapshot_set.h"
#include "io/async_mutex.h"
#include "io/volume_streams.h"
#include "swarm/volumes/report.h"

namespace panal {

enum class Ownership {
  kAssigned,    // The leader decides the copy's role.
  kOrphaned,    // It was assigned, but the node has left or the swarm no longer lists it. Its data stays.
  kStandalone,  // Only this node knows the volume, and is its primary.
};

struct CopyRecord {
  ClusterVolume volume;
  Ownership ownership = Ownership::kAssigned;
  std::string node_id;  // under which the copy was assigned
  // Nonzero if the data directory has been the primary's since it last equalled `version`.
  uint64_t primary_epoch = 0;
  // The move for which the primary has taken its final snapshot. Nothing writes to the data while it is set.
  uint64_t sealed_by_move = 0;
  bool was_standalone = false;  // Its snapshot IDs mean nothing to a swarm.
  bool is_adopting = false;     // The volume from which the data was copied still exists.
  // The primary's latest snapshot. On a replica, the label of a transfer takes precedence.
  DataVersion version;
  // A snapshot that a replica keeps while the other volumes of its group catch up. See groups.h.
  DataVersion fallback;
  std::string damage;                 // what the primary has found and could not repair
  bool was_restored = false;          // A user has replaced the data.
  std::vector<KeptSnapshot> named;    // oldest first
  std::string saving_to;              // the local volume that is being filled with diverged data
  std::vector<std::string> diverged;  // the `local` volumes that hold saved diverged data
  WallTime last_backup = {}, last_verified = {};
};

// The primary's connection to one replica. A request is a number, which a later attempt satisfies.
struct ReplicaLink {
  ReplicaProgress progress;
  // The numbers of the latest request, of the latest that was tried, and of the latest that succeeded.
  uint64_t requested = 1, attempted = 0, completed = 0;
  MonoTime retry_at = {};
  bool has_responded = false;  // since this node became the primary or restarted
  SnapshotId sending = {};     // The replica may have it although its acknowledgement was lost.
  SnapshotId delivered = {};   // What the replica has acknowledged during the current attempt.
  Error failure;               // of the latest attempt that has failed
  uint64_t copied_bytes = 0, total_bytes = 0;
  Duration last_duration = {};  // of the latest incremental transfer
  bool needs_verification = false;
  SendOptions::Mode verification_mode = SendOptions::Mode::kVerify;
  SendResult verified;     // by the latest verification
  bool is_ahead = false;   // The replica has data that this node has lost, so it is sent nothing.
  bool is_late = false;    // It has missed the recovery point objective. This prevents a second warning.
  bool is_closed = false;  // The node is no longer a replica, or the term has ended.
  // Cancels the current attempt.
  std::shared_ptr<CancelToken> transfer = std::make_shared<CancelToken>();

  // Requests a transfer, skips any retry delay, and returns the number of the request. The transfer starts
  // only once the caller notifies the copy.
  uint64_t request() {
    retry_at = {};
    return ++requested;
  }
};
using LinkPtr = std::shared_ptr<ReplicaLink>;

// What the last complete run of a backup rule has found or written.
struct LastBackup {
  std::string directory;
  std::string file;  // empty if the volume had no files
};

// Each term as a primary or as a replica starts with a fresh PrimaryTerm or ReplicaTerm.
struct PrimaryTerm {
  // VolumeSender writes these.
  std::map<std::string, LinkPtr> links;  // by node ID
  // The snapshots from before this term. A replica that has not responded yet may have any of them.
  std::set<SnapshotId> inherited;

  // VolumeSnapshots writes these.
  std::string branch_id;          // of this term's snapshots; empty before the first
  WallTime unchanged_until = {};  // The latest snapshot has every write before this time.
  MonoTime last_attempt = {};     // when the latest snapshot with hooks began
  Duration last_pause = {};       // For how long the latest snapshot froze the containers.
  uint64_t snapshot_bytes = 0;    // as last measured

  std::set<std::string> companions;               // by update_companions(); the IDs of volumes
  std::map<std::string, VolumeProblem> problems;  // by set_outcome(), for each kind of work
  std::string backup_hint;                        // by VolumeBackups
  std::map<std::string, LastBackup> backups;      // by VolumeBackups, for each rule
  std::optional<uint64_t> measured_bytes;         // by VolumeSchedules, while it takes no snapshots
  OperationProgress move;                         // by VolumeMover
  std::string busy_reason;                        // by VolumeCommands, while it needs the data to itself
};

// VolumeReceiver writes these.
struct ReplicaTerm {
  std::shared_ptr<CancelToken> reception;  // Cancels the incoming transfer when a newer offer arrives.
  // What the primary knew of all replicas at its last offer. A new leader learns from it that a newer one
  // exists.
  std::vector<ReplicaProgress> progress_from_primary;
  bool is_receiving = false;  // The data directory is about to change.
  // The version with which CopyReconciler is making this node the primary.
  std::optional<DataVersion> promoted;
  bool is_out_of_space = false;  // A transfer did not fit, so the leader should choose another node.
};

struct VolumeCopy {
  const std::string& id() const { return volume.meta.id; }
  VolumeRole role() const;
  // Whether the data directory holds the data of the current epoch, for which this node is the primary.
  bool is_primary() const { return is_ready_for_role && role() == VolumeRole::kPrimary; }
  // Whether the reconciler is still making this node the primary.
  bool is_preparing() const { return role() == VolumeRole::kPrimary && !is_ready_for_role && error.empty(); }
  // Whether the data directory is that of a primary whose epoch has ended.
  bool is_deposed() const;
  // Whether containers may write only under a lease from the leader, as on a primary with automatic failover.
  bool needs_lease() const;
  // Returns the current move, or null.
  const VolumeOperation* move() const;
  // Whether a move forbids all writes.
  bool is_sealed() const;
  // Describes the files in the data directory. On a primary, it is the latest snapshot.
  const DataVersion& version() const;
  // The latest snapshot of a primary has every write before this time.
  WallTime synced_at() const { return std::max(version().time, primary.unchanged_until); }
  uint64_t size_bytes() const { return primary.measured_bytes.value_or(version().size_bytes); }

  // These three are the latest that the node has learned. Each write of the record includes them.
  ClusterVolume volume;
  Ownership ownership = Ownership::kAssigned;
  std::string node_id;

  // VolumeCopies writes these.
  CopyRecord record;       // It changes only after the change is durable.
  std::string saved_text;  // the record's file; empty if there is none
  AsyncMutex record_mutex;
  // Cancelled and replaced whenever the role or the epoch changes. All work for the role uses it.
  std::shared_ptr<CancelToken> term = std::make_shared<CancelToken>();
  Event changed;

  // CopyReconciler and the coroutine that runs it write these.
  bool is_inspected = false;  // The node has tried to read the data, so that a report is meaningful.
  bool has_directory = false;
  // The reconciler has finished for the current role, whichever that is: a retired copy is ready once its
  // data is deleted. VolumeAccess decides whether containers may mount the copy.
  bool is_ready_for_role = false;
  std::string error;           // Why the reconciler has failed.
  OperationProgress creation;  // or adoption

  // See set_received(). It is the label that the last transfer has stored with the files, if any.
  std::optional<DataVersion> received;
  // LineageCheck writes these. Data from an earlier process may have come back from a backup of the disk.
  bool may_be_stale = false;
  std::string newer_replica;    // the ID of the node because of which the primary does not serve
  uint64_t outdated_epoch = 0;  // in which `newer_replica` was found
  // VolumeCommands writes this. They are the containers that were last stopped for a restore.
  std::set<std::string> interrupted;

  // Held to change the data directory or the list of snapshots.
  AsyncMutex mutex;
  // A restore or a rollback holds the first while it uses the staging directory. A snapshot holds the second
  // from its pre hook to its post hook, and a scheduled backup the third.
  AsyncMutex staging_mutex, hook_mutex, backup_mutex;
  SnapshotSet snapshots;

  PrimaryTerm primary;
  ReplicaTerm replica;
};
using CopyPtr = std::shared_ptr<VolumeCopy>;

}  // namespace panal
