// Takes, names and removes the snapshots of this node's copies. The primary records a snapshot's ID before
// anything is sent, so that one ID never stands for two states, even after a power loss.
//
// copy.h defines copy, primary, epoch and tree. A link is the primary's connection to one replica. A hook is
// a command that runs in a service's container before or after a snapshot.
#pragma once
#include "agent/volumes/context.h"

namespace panal {

constexpr size_t kMaxNamedSnapshots = 1000;

class VolumeSnapshots {
 public:
  explicit VolumeSnapshots(const VolumeContext& context) : context_(context) {}

  // Fails with the cause if the pool has no reflinks.
  Result<> check_supported() const;

  // Runs the hooks, takes a snapshot unless nothing has changed, and asks the links to send it. A failed pre
  // hook is an error and prevents the snapshot. A failed post hook is only a warning.
  Task<Result<>> take(CopyPtr copy);
  // The same without hooks. The caller holds the copy's mutex.
  Task<Result<>> take_locked(CopyPtr copy);
  // Keeps the primary's latest snapshot under a name. `rule` is the retention rule that will remove it, or
  // empty for a user's snapshot. The caller holds the copy's mutex.
  Task<Result<KeptSnapshot>> name_latest(CopyPtr copy, std::string name, std::string rule);
  Task<Result<>> remove_named(CopyPtr copy, std::vector<std::string> names);
  // Makes a replica's named snapshots follow the primary's list. It can add only those that equal its data.
  // The caller holds the copy's mutex.
  Task<Result<>> sync_named_snapshots(CopyPtr copy, std::vector<KeptSnapshot> wanted);
  // Removes the snapshots that nothing needs.
  Task<void> prune(CopyPtr copy);

  // Shows a failure of recurring work in the report and as an event, or clears it after a success. `work`
  // names it in the warning and the event, as in "hook".
  void set_outcome(VolumeCopy& copy, const std::string& work, const Result<>& result);

 private:
  enum class Hook { kPre, kPost };
  Task<Result<>> run_hooks(CopyPtr copy, Hook hook);
  void request_transfers(VolumeCopy& copy);

  const VolumeContext& context_;
};

inline std::unexpected<Error> not_primary_error(const VolumeCopy& copy) {
  return fail(Code::kConflict, "this node is no longer the primary of volume " + copy.volume.name);
}

}  // namespace panal
