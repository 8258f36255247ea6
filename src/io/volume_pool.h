// The storage of a node's cluster volumes, replicas and snapshots. It creates nothing before the first
// volume. Every change is atomic and has been synced when its call returns, and calls for one volume run in
// order. sys/volumes implements it.
//
// The caller chooses the IDs of volumes and the names of snapshots. Both must be valid file names that do not
// start with a period. A missing volume or snapshot is kNotFound.
#pragma once
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/task.h"
#include "base/time.h"

namespace panal {

inline constexpr ErrorReason kPoolFull{"the disk is full"};
inline constexpr ErrorReason kSnapshotsUnsupported{"the pool has no reflinks"};
// Three attempts exceeded the pause limit. The message suggests a sufficient value.
inline constexpr ErrorReason kPauseTooLong{"the pause was too long"};
// The message has the cause and its remedy.
inline constexpr ErrorReason kSizeLimitUnsupported{"the pool has no project quotas"};

// One version of a volume's files: a snapshot, or a directory that may be changing.
struct VolumeTree {
  std::string manifest_path, content_dir;  // Of a snapshot.
  std::string live_dir;                    // Set instead of the two above.
};

// A container that can write to a volume.
struct VolumeUser {
  std::string container_id;
  std::string cgroup;   // Such as "/panal/ID". It need not exist yet.
  bool paused = false;  // By `docker pause` or a commit. Such a container is never thawed.
  bool operator==(const VolumeUser&) const = default;
};

struct PoolStatus {
  enum class Kind {
    kUnopened,     // The node has no pool yet, or has not opened it.
    kImage,        // An XFS image on a loop device.
    kDataRoot,     // The data root itself has reflinks.
    kDirectories,  // The fallback, without snapshots.
  };
  Kind kind = Kind::kUnopened;
  std::string fallback_reason;  // For kDirectories: the cause and its remedy, as one message.
  // Both include the space of the data root into which an image can grow.
  int64_t free_bytes = 0, total_bytes = 0;
  bool is_full = false;  // Writes fail with ENOSPC or are about to, and the pool cannot grow.

  bool supports_snapshots() const { return kind == Kind::kImage || kind == Kind::kDataRoot; }
};

struct SnapshotOptions {
  std::string name;  // Must be new.
  // The snapshot that shares its unchanged files with the new one, normally the latest. It may be empty.
  std::string previous;
  // Returns the running containers that use the volume. It is called on the event loop, right before and
  // after each pause. It may be empty.
  std::function<std::vector<VolumeUser>()> users;
  Duration max_pause = 1s;
  // Leaves the checksums of the changes to the next snapshot or record_checksums(), because tasks are
  // waiting.
  bool defers_checksums = false;
};

struct SnapshotResult {
  // If false, the volume equals `previous`, and there is no new snapshot. Nothing was frozen, unless another
  // volume of its group has changed.
  bool changed = true;
  Duration pause{};
  WallTime time;  // The snapshot has every write that completed before this time.
  int64_t size_bytes = 0, file_count = 0;
};

// One volume of a group snapshot.
struct SnapshotRequest {
  std::string id;
  SnapshotOptions options;
};

struct RepairOptions {
  std::function<std::vector<VolumeUser>()> users;  // As in SnapshotOptions.
  Duration max_pause = 1s;
};

struct VolumeUsage {
  int64_t size_bytes = 0, file_count = 0;
};

// The space that snapshots hold beyond the volume's live data.
struct SnapshotUsage {
  int64_t total_bytes = 0;
  // Snapshots share data with each other, so these can add up to more than the total.
  std::map<std::string, int64_t> bytes_by_name;
};

class VolumePool {
 public:
  virtual ~VolumePool() = default;
  // Mounts an existing pool, as after a reboot, and does nothing if there is none. It may be called again
  // after a failure. The other coroutines call it themselves.
  virtual Task<Result<>> open() = 0;
  virtual PoolStatus status() = 0;
  // Grows the pool ahead of a large write, or fails with kPoolFull. The pool also grows and shrinks by
  // itself.
  virtual Task<Result<>> reserve(int64_t bytes) = 0;

  // Returns the IDs of all volumes. It fails, and never returns an empty list, if the pool cannot be opened.
  virtual Task<Result<std::vector<std::string>>> list() = 0;
  // Creates an empty volume unless it exists, and the pool if necessary.
  virtual Task<Result<>> create(std::string id) = 0;
  // Deletes the volume with its snapshots. A missing volume is no error. The last one takes the pool with it.
  virtual Task<Result<>> remove(std::string id) = 0;
  // The directory that containers mount. The path is stable, and exists once the pool is open.
  virtual std::string data_path(const std::string& id) const = 0;
  // A private directory for the journal and the state of transfers, on the same file system.
  virtual std::string state_path(const std::string& id) const = 0;
  // Walks the volume's files and adds up their allocated space.
  virtual Task<Result<VolumeUsage>> usage(std::string id) = 0;
  // Lists the extents of all files and snapshots, so it is too slow for a periodic report.
  virtual Task<Result<SnapshotUsage>> snapshot_usage(std::string id) = 0;
  // Limits the space of the volume's live data, or lifts the limit if `bytes` is 0. Snapshots and staged data
  // do not count. commit_staged() and VolumeStreams::receive() lift the limit, so set it before each start of
  // a container. The first limit for data of an earlier release walks its files. It fails with
  // kSizeLimitUnsupported, but never for 0.
  virtual Task<Result<>> set_size_limit(std::string id, int64_t bytes) = 0;

  // Returns the path of a new, empty directory, which the caller fills to restore or import data. It discards
  // an earlier one.
  virtual Task<Result<std::string>> stage(std::string id) = 0;
  // Replaces the volume's data with the staged directory. No container may be using the volume.
  virtual Task<Result<>> commit_staged(std::string id) = 0;
  virtual Task<Result<>> discard_staged(std::string id) = 0;

  // Takes a crash-consistent snapshot, for which it briefly freezes the containers that use the volume.
  // After the pause, it reads the changed data and records its checksums.
  virtual Task<Result<SnapshotResult>> take_snapshot(std::string id, SnapshotOptions options) = 0;
  // Takes snapshots of distinct volumes in one pause of all their users, within the shortest `max_pause`. The
  // results have the order of the requests and one `time`, at which each unchanged volume equaled its
  // `previous`. A failure leaves no new snapshot, but a crash can leave some of them.
  virtual Task<Result<std::vector<SnapshotResult>>> take_snapshots(std::vector<SnapshotRequest> requests) = 0;
  // Records the checksums of what a replica has received, at the cost of a snapshot. Call it after
  // VolumeStreams::receive(). A call may be skipped, because the next one or the next snapshot covers its
  // data. It does nothing in a pool without snapshots.
  virtual Task<Result<>> record_checksums(std::string id) = 0;
  // Writes the blocks that transfers have recovered (SendResult::repairable) to the live files and the
  // snapshots that share the damaged ones. It briefly freezes the users. After a failure, it can be repeated.
  virtual Task<Result<>> repair(std::string id, RepairOptions options) = 0;
  // Gives a snapshot a second name, which must be new. The two can be removed independently.
  virtual Task<Result<>> copy_snapshot(std::string id, std::string from, std::string to) = 0;
  // Returns the sorted names.
  virtual Task<Result<std::vector<std::string>>> list_snapshots(std::string id) = 0;
  // Missing snapshots are no error. No transfer may still be reading them.
  virtual Task<Result<>> remove_snapshots(std::string id, std::vector<std::string> names) = 0;
  virtual VolumeTree snapshot_tree(const std::string& id, const std::string& name) const = 0;
  VolumeTree live_tree(const std::string& id) const { return {{}, {}, data_path(id)}; }
};

}  // namespace panal
