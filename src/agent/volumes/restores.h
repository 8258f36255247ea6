// Replaces the data of volumes on their primary. A restore fills a staging directory first, and stops the
// containers only once the new data is complete. It keeps the previous data.
#pragma once
#include "agent/volumes/divergence.h"

namespace panal {

class VolumeRestores {
 public:
  // Fills the empty directory with the new data of one volume.
  using Fill = std::function<Task<Result<>>(CopyPtr copy, std::string dir)>;

  VolumeRestores(const VolumeContext& context, VolumeSnapshots& snapshots, VolumeDivergence& divergence)
      : context_(context), snapshots_(snapshots), divergence_(divergence) {}

  // Restores members of one group during one stop of their containers. Returns the name under which the
  // previous data is saved.
  Task<Result<std::string>> restore(Group targets, Fill fill);

 private:
  Task<Result<std::string>> stage_and_replace(Group targets, Fill fill);
  Task<Result<std::string>> replace_data(Group targets, Group group);
  Task<Result<std::string>> save_current_data(Group targets, Group group);

  const VolumeContext& context_;
  VolumeSnapshots& snapshots_;
  VolumeDivergence& divergence_;
};

// Fails unless the copy is a ready primary that no move and no other command needs to itself. It does not
// check for containers.
Result<> check_not_busy(const VolumeCopy& copy);
// Appends a number to the name if a member has a snapshot of that name.
std::string unused_snapshot_name(const Group& group, const std::string& name);

}  // namespace panal
