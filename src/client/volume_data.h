// The calls on the data of a `panal` volume: snapshots, backups, restores and verifications. They are a Panal
// extension, so Docker fails them with kNotFound.
#pragma once
#include <optional>

#include "client/client.h"
#include "client/decode.h"

namespace panal::client {

struct VolumeSnapshot {
  std::string name;
  std::optional<WallTime> created;
  int64_t size_bytes = 0;
  std::vector<std::string> group;  // of a new one: the volumes that are used together with its volume

  static VolumeSnapshot decode(const Json& json);
};

struct VolumeBackup {
  std::string file;
  std::string swarm_id, volume_id, volume;  // empty for an archive of a release before 0.9.0
  std::optional<WallTime> created;
  bool is_own = false;  // The volume has written it, and expires it.
  // Only a check sets these.
  bool has_checksums = false;
  int64_t file_count = 0, size_bytes = 0;

  static VolumeBackup decode(const Json& json);
};

struct VolumeRestore {
  std::string previous;  // the snapshot or local volume that keeps the replaced data
  bool is_created = false;
  std::vector<std::string> group, warnings;

  static VolumeRestore decode(const Json& json);
};

struct ReplicaVerification {
  std::string node;
  int64_t repaired_files = 0, repaired_primary_files = 0;
  std::string error;

  static ReplicaVerification decode(const Json& json);
};

// Selects a named snapshot. An empty name stands for a new one.
struct SnapshotChoice {
  std::string name;
  bool is_for_group = false;  // It also applies to the volumes that are used together with this one.
  bool skips_hooks = false;
};

class VolumeDataApi {
 public:
  VolumeDataApi(const Client& client, std::string volume) : client_(client), volume_(std::move(volume)) {}

  Result<VolumeSnapshot> create_snapshot(const SnapshotChoice& snapshot) const;
  Result<std::vector<VolumeSnapshot>> list_snapshots() const;
  Result<> remove_snapshot(const SnapshotChoice& snapshot) const;
  Result<> back_up(const SnapshotChoice& snapshot, const BodySink& sink) const;
  // Lists the archives in the directory of the option `backup`.
  Result<std::vector<VolumeBackup>> list_backups() const;
  // Compares each replica with the primary, and repairs what fails its checksums.
  Result<std::vector<ReplicaVerification>> verify(bool trusts_primary) const;

  Result<VolumeRestore> restore_snapshot(const SnapshotChoice& snapshot) const;
  // An empty node lets the daemon find it.
  Result<VolumeRestore> restore_local_volume(const std::string& source, const std::string& node) const;
  Result<VolumeRestore> restore_backup(int backup_fd) const;
  Result<VolumeRestore> restore_stored_backup(const std::string& file) const;

 private:
  Query query(std::string_view action) const { return Query(object_path("volumes", volume_, action)); }
  Result<VolumeRestore> restore(const Query& request) const;

  const Client& client_;
  const std::string volume_;
};

// Sends a whole archive to the daemon, which fails if a restore would reject it.
Result<VolumeBackup> check_volume_backup(const Client& client, int backup_fd);

}  // namespace panal::client
