// Takes, names and removes the snapshots of this node's copies. The primary records a snapshot's ID before
// anything is sent, so that one ID never stands for two states, even after a power loss. Every snapshot of a
// primary covers its group.
//
// A hook is a command that runs in a service's container before or after a snapshot.
#pragma once
#include "agent/volumes/groups.h"

namespace panal {

struct SnapshotPlan {
  enum class Hooks {
    kWarn,     // A failed hook is a problem, but a crash-consistent snapshot is better than none.
    kRequire,  // A failed pre hook prevents the snapshot.
    kSkip,
  };
  Hooks hooks = Hooks::kWarn;
  Members members = Members::kProtected;
  // Runs after the snapshot, while it is the latest of each member and their mutexes are held.
  std::function<Task<Result<>>(Group)> then = nullptr;
};

class VolumeSnapshots {
 public:
  explicit VolumeSnapshots(const VolumeContext& context) : context_(context) {}

  // Fails with the cause if the pool has no reflinks.
  Result<> check_supported() const;

  // Runs the hooks, takes a snapshot of each member that has changed, and asks the links to send them.
  Task<Result<>> take(CopyPtr copy, SnapshotPlan plan);
  // The same without hooks. The caller holds the mutexes of `group`, which contains `copy`.
  Task<Result<>> take_locked(CopyPtr copy, Group group);
  // Keeps the primary's latest snapshot under a name. `rule` is the retention rule that will remove it, or
  // empty for a user's snapshot. The caller holds the copy's mutex.
  Task<Result<>> name_latest(CopyPtr copy, std::string name, std::string rule);
  Task<Result<>> remove_named(CopyPtr copy, std::vector<std::string> names);
  // Removes the snapshots that nothing needs.
  Task<void> prune(CopyPtr copy);
  // Returns the space of each snapshot, and updates the total in the report.
  Task<Result<SnapshotUsage>> measure(CopyPtr copy);

  // The caller of these two holds the replica's mutex.
  //
  // Makes a replica's named snapshots follow the primary's list. It can add only those that equal its data.
  Task<Result<>> sync_named_snapshots(CopyPtr copy, std::vector<KeptSnapshot> wanted);
  // Keeps a replica's data under this tree name, unless that tree exists.
  Task<Result<>> keep_received(CopyPtr copy, std::string tree);

 private:
  enum class Hook { kPre, kPost };
  Task<Result<>> run_hooks(Group group, Hook hook);
  Task<Result<>> record_snapshots(Group group, Group taken, std::vector<SnapshotResult> results);
  void request_transfers(VolumeCopy& copy);

  const VolumeContext& context_;
};

// Returns the version of the primary's next snapshot.
DataVersion next_version(const VolumeContext& context, VolumeCopy& copy, WallTime time, uint64_t size_bytes);
// Fails unless the copy can get a named snapshot of this name.
Result<> check_can_name(const VolumeCopy& copy, const std::string& name);

inline std::unexpected<Error> not_primary_error(const VolumeCopy& copy) {
  return fail(Code::kConflict, "this node is no longer the primary of volume " + copy.volume.name);
}

}  // namespace panal
