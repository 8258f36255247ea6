// The state that a copy has for one term as a primary or as a replica. Each term starts with a fresh one.
#pragma once
#include <set>

#include "agent/volumes/data_version.h"
#include "io/volume_streams.h"
#include "swarm/volumes/report.h"

namespace panal {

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

}  // namespace panal
