// The commands of `panal volume` that work on a volume's data. Each runs on the volume's primary node, and is
// forwarded if that is another node. They also work on a `panal` volume of a node that is in no swarm.
//
// A manager and the primary may run every command, and a replica may take and list snapshots, back up and
// verify. Other workers get kForbidden, so that a compromised node cannot read volumes that it does not hold.
#pragma once
#include <vector>

#include "io/stream.h"
#include "swarm/volumes/report.h"

namespace panal {

struct VolumeCommand {
  // A release rejects a kind that it does not know, but ignores an unknown field.
  enum class Kind {
    kSnapshot,  // Takes a snapshot and keeps it under `name`, or under a name that is derived from the time.
    kListSnapshots,
    kRemoveSnapshot,
    kBackup,  // Writes a tar.zst archive of the snapshot `name`, or of a new one, to the output.
    kVerify,  // Takes a snapshot, compares each replica with it, and repairs what fails its checksums.
    // These stop the containers that use the volume, and replace its data.
    kRestoreSnapshot,
    kRestoreLocal,   // from the `local` volume `name`
    kRestoreBackup,  // from the tar archive in the input; it creates a missing volume
    kExportLocal,    // Sends a `local` volume as a backup. Only nodes use it, and it runs on any of them.
    // The same for all volumes that are used together with this one.
    kSnapshotGroup,
    kRemoveGroupSnapshot,
    kRestoreGroup,
    kListBackups,
    kRestoreStored,  // from the file `name` in the directory of the option `backup`
  };
  Kind kind = Kind::kListSnapshots;
  std::string volume;
  std::string name = {};
  bool skips_hooks = false;     // for a snapshot or a backup
  bool trusts_primary = false;  // for a verification: where no checksum decides, the primary is right
  std::string node_id = {};     // for kRestoreLocal: the node that has the volume; empty for the primary
  bool is_for_replica = false;  // The primary is down, so a replica lists snapshots and writes backups.
};

inline bool replica_can_run(VolumeCommand::Kind kind) {
  using enum VolumeCommand::Kind;
  return kind == kListSnapshots || kind == kBackup || kind == kListBackups;
}

// The result of comparing one replica with the primary.
struct ReplicaCheck {
  std::string node_id;
  int64_t repaired_files = 0;          // of the replica
  int64_t repaired_primary_files = 0;  // with the replica's data
  std::string error = {};              // Set if the replica could not be compared, or differences remain.
};

// An archive. Those of releases before 0.9.0 have no identity, and only a check counts the content.
struct BackupInfo {
  std::string file = {};
  std::string swarm_id = {}, volume_id = {}, volume_name = {};
  WallTime time = {};   // It has every write before this time.
  bool is_own = false;  // The volume has written it, and expires it.
  bool has_checksums = false;
  int64_t file_count = 0, size_bytes = 0;
};

struct CommandOutput {
  std::vector<NamedSnapshot> snapshots = {};  // oldest first
  std::vector<ReplicaCheck> checks = {};
  // For kRestoreStored, it has the archive if another volume has written that.
  std::vector<BackupInfo> backups = {};
  // The snapshot that has the data from before a restore, or on a node without snapshots a `local` volume.
  std::string saved_as = {};
  bool is_created = false;                   // by a restore
  std::vector<std::string> companions = {};  // the names of the volumes that are used together with this one
};

// A restore has created the volume and then failed. The caller should remove it.
inline constexpr ErrorReason kRestoreLeftEmptyVolume{"a failed restore has left an empty volume"};

class VolumeOperations {
 public:
  virtual ~VolumeOperations() = default;

  // `output` is not called if the command is rejected.
  virtual Task<Result<CommandOutput>> run(VolumeCommand command, Source input, Sink output) = 0;
  // Reads a whole archive, and fails if a restore would reject it.
  virtual Task<Result<BackupInfo>> check_backup(Source archive) = 0;
  // Converts an unused `local` volume to the `panal` driver, on a node that is in no swarm.
  virtual Task<Result<>> adopt(std::string volume, Labels labels, Labels options) = 0;
  // Returns what this node knows about its own copy, or nullopt if it has none.
  virtual std::optional<VolumeStatus> local_status(const std::string& volume) const = 0;
};

// The label of a `local` volume that holds the writes which a failover has left behind. Its value is the name
// of the cluster volume. Such a volume is the only copy of its data, so a prune never removes it.
inline constexpr const char* kDivergedFromLabel = "panal.diverged-from";

}  // namespace panal
