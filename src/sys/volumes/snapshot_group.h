// Builds the snapshots of several volumes, which show one instant. A volume gets a snapshot only once a scan
// has found it changed, and every pass scans the others again. All calls but add() block.
#pragma once
#include "sys/volumes/snapshot_builder.h"

namespace panal {

class SnapshotGroup {
 public:
  // Fails if the volume has a snapshot with the new name.
  Result<> add(const SnapshotStore& store, const std::string& data_dir, const SnapshotOptions& options);
  // These two apply the methods of SnapshotBuilder to each volume that has changed.
  Result<> run_pass();
  Result<bool> capture_changes();
  bool has_changed() const;
  // Completes the snapshots with what the last capture_changes() has found.
  Result<> publish();
  // Removes what the group has written, including the snapshots that a failed publish() has completed.
  void discard() const;
  std::vector<SnapshotResult> results(WallTime time, Duration pause) const;

 private:
  struct Member {
    SnapshotBuilder builder;
    std::string name;
    bool defers_checksums = false, has_changed = false;
  };
  static Result<> look_for_changes(Member& member);

  std::vector<Member> members_;
};

}  // namespace panal
