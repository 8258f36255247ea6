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

struct RestoreRequest {
  enum class From {
    kSnapshot,     // a named snapshot
    kLocalVolume,  // a `local` volume, such as one with diverged data
    kBackup,       // a tar archive, which may be compressed with zstd
  };
  From from = From::kSnapshot;
  std::string name;     // of the snapshot or the local volume
  std::string node_id;  // the node that has the local volume; empty for the primary
  Source backup;
};

// The result of comparing one replica with the primary.
struct ReplicaCheck {
  std::string node_id;
  int64_t repaired_files = 0;  // They differed and have been sent again.
  std::string error;           // Set if the replica could not be compared.
};

class VolumeOperations {
 public:
  virtual ~VolumeOperations() = default;

  // Takes a snapshot and keeps it under `name`. If that is empty, the name is derived from the time.
  virtual Task<Result<NamedSnapshot>> snapshot(std::string volume, std::string name) = 0;
  // Returns the named snapshots, oldest first.
  virtual Task<Result<std::vector<NamedSnapshot>>> list_snapshots(std::string volume) = 0;
  virtual Task<Result<>> remove_snapshot(std::string volume, std::string name) = 0;
  // Writes a tar.zst archive of the named snapshot, or of a new one if `snapshot` is empty. `sink` is not
  // called if the request is rejected.
  virtual Task<Result<>> backup(std::string volume, std::string snapshot, Sink sink) = 0;
  // Stops the containers that use the volume and replaces its data. Returns the name of the snapshot that
  // holds the previous data, or on a node without snapshots that of a `local` volume.
  virtual Task<Result<std::string>> restore(std::string volume, RestoreRequest request) = 0;
  // Takes a snapshot, compares each replica with it, and repairs the files that differ.
  virtual Task<Result<std::vector<ReplicaCheck>>> verify(std::string volume) = 0;
  // Converts an unused `local` volume to the `panal` driver, on a node that is in no swarm.
  virtual Task<Result<>> adopt(std::string volume, Labels labels, Labels options) = 0;
  // Returns what this node knows about its own copy, or nullopt if it has none.
  virtual std::optional<VolumeStatus> local_status(const std::string& volume) const = 0;
};

}  // namespace panal
