// The primary's part in a planned move. It copies ahead while the tasks run, seals the volume once they have
// ended, and sends the rest. The seal is durable before the leader learns that the move is done, and is
// lifted only when the leader has cancelled the move.
#pragma once
#include "agent/volumes/sender.h"

namespace panal {

class VolumeMover {
 public:
  VolumeMover(const VolumeContext& context, VolumeSnapshots& snapshots, VolumeSender& sender)
      : context_(context), snapshots_(snapshots), sender_(sender) {}

  // Follows the volume's moves until the term ends.
  Task<void> run(CopyPtr copy, Term term);

 private:
  Task<void> follow_phase(CopyPtr copy, VolumeOperation move, std::function<bool()> has_ended);
  Task<Result<>> copy_ahead(CopyPtr copy, const VolumeOperation& move, std::function<bool()> has_ended);
  Task<Result<>> check_room_for_seal(CopyPtr copy);
  Task<Result<>> copy_rest(CopyPtr copy, const VolumeOperation& move, std::function<bool()> has_ended);
  Task<Result<>> send_latest(CopyPtr copy, const VolumeOperation& move, std::function<bool()> has_ended);
  Task<Result<>> seal(CopyPtr copy, Group group, uint64_t operation_id);
  Task<Result<>> unseal(CopyPtr copy);

  const VolumeContext& context_;
  VolumeSnapshots& snapshots_;
  VolumeSender& sender_;
};

}  // namespace panal
