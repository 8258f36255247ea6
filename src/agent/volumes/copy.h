// This node's copy of one `panal` volume: the record that survives a reboot, and the state in memory that the
// components of this directory share. docs/internals/volume-copies.md describes its life.
//
// A volume has one primary, whose copy containers use, and may have replicas. An epoch is the number under
// which the leader has made a node the primary. A term is the time for which a copy keeps one role in one
// epoch. A tree is the directory tree of one snapshot in the node's storage pool.
#pragma once
#include <set>

#include "io/async_mutex.h"
#include "io/cancel_token.h"
#include "swarm/volumes/report.h"

namespace panal {

// Describes the files of a copy. A replica stores it atomically with them, as the label of a transfer.
struct DataVersion {
  // The number is 0 for a new volume that has no snapshot yet.
  SnapshotId snapshot = {};
  WallTime time = {};
  uint64_t size_bytes = 0;
  // Whether a copy with this version may become the primary. It is false for the live data that a move sends
  // in advance (the pre-copy), and for an old named snapshot that a new replica receives before the latest.
  bool is_promotable = false;
  // The epoch of the primary that sent this version. Data from the current primary never counts as diverged.
  uint64_t sender_epoch = 0;
};

// A snapshot that a user or a schedule has named.
struct KeptSnapshot {
  std::string name;
  SnapshotId id = {};
  WallTime time = {};
  std::string rule = {};  // the retention rule that removes it; empty if a user has taken it
  bool operator==(const KeptSnapshot&) const = default;
};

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
  int64_t repaired_files = 0;  // by the latest verification
  bool is_late = false;        // It has missed the recovery point objective. This prevents a second warning.
  bool is_closed = false;      // The node is no longer a replica, or the term has ended.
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

struct VolumeCopy {
  const std::string& id() const { return volume.meta.id; }
  VolumeRole role() const;
  // Whether the data directory holds the data of the current epoch, for which this node is the primary.
  bool is_primary() const { return is_ready_for_role && role() == VolumeRole::kPrimary; }
  // Whether the data directory is that of a primary whose epoch has ended.
  bool is_deposed() const;
  // Whether containers may write only under a lease from the leader, as on a primary with automatic failover.
  bool needs_lease() const;
  // Returns the current move, or null.
  const VolumeOperation* move() const;
  // Whether a move forbids all writes.
  bool is_sealed() const;

  // These three are the latest that the node has learned. Each write of the record includes them.
  ClusterVolume volume;
  Ownership ownership = Ownership::kAssigned;
  std::string node_id;

  CopyRecord record;       // Only VolumeCopies changes it, after the change is durable.
  std::string saved_text;  // the record's file; empty if there is none
  AsyncMutex record_mutex;

  // Cancelled and replaced whenever the role or the epoch changes. All work for the role uses it.
  std::shared_ptr<CancelToken> term = std::make_shared<CancelToken>();
  bool is_inspected = false;  // The node has tried to read the data, so that a report is meaningful.
  // The reconciler has finished for the current role, whichever that is: a retired copy is ready once its
  // data is deleted. VolumeAccess decides whether containers may mount the copy.
  bool is_ready_for_role = false;
  std::string error;  // Why the reconciler has failed.
  Event changed;

  // Held to change the data directory or the list of snapshots.
  AsyncMutex mutex;
  // A restore or a rollback holds the first while it uses the staging directory. A snapshot holds the second
  // from its pre hook to its post hook.
  AsyncMutex staging_mutex, hook_mutex;
  bool has_directory = false;
  DataVersion version;
  std::set<std::string> trees;            // the snapshots' directory trees in the pool, by name
  std::set<std::string> inherited_trees;  // those from before a restart, of which replicas may have any
  std::multiset<std::string> pinned_trees;

  // On the primary:
  std::map<std::string, LinkPtr> links;         // by node ID
  WallTime unchanged_until = {};                // The latest snapshot has every write before this time.
  Duration last_pause = {};                     // For how long the latest snapshot froze the containers.
  OperationProgress operation;                  // Of the creation, adoption or move, for the leader.
  std::string busy_reason;                      // Set while a command needs the data to itself.
  std::set<std::string> interrupted;            // the containers that were last stopped for a restore
  std::map<std::string, std::string> warnings;  // by the kind of work that has failed

  // On a replica:
  std::shared_ptr<CancelToken> reception;  // Cancels the incoming transfer when a newer offer arrives.
  // What the primary knew of all replicas at its last offer. A new leader learns from it that a newer one
  // exists.
  std::vector<ReplicaProgress> replica_progress_from_primary;
  bool is_out_of_space = false;  // A transfer did not fit, so the leader should choose another node.
};
using CopyPtr = std::shared_ptr<VolumeCopy>;

// Keeps a snapshot in the pool while something reads it.
class TreePin {
 public:
  TreePin(CopyPtr copy, const std::string& tree)
      : copy_(std::move(copy)), pin_(copy_->pinned_trees.insert(tree)) {}
  TreePin(const TreePin&) = delete;
  TreePin& operator=(const TreePin&) = delete;
  ~TreePin() { copy_->pinned_trees.erase(pin_); }

 private:
  CopyPtr copy_;
  std::multiset<std::string>::iterator pin_;
};

}  // namespace panal
