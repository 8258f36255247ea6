// Runs the commands of `panal volume` on the primary. A restore fills a staging directory first, and stops
// the containers only once the new data is complete. It keeps the previous data.
//
// The primary is the node whose copy of the volume containers use. A tree is the directory tree of one
// snapshot in the node's storage pool, and a term is the time for which a copy keeps one role; see copy.h.
#pragma once
#include "agent/volumes/divergence.h"
#include "agent/volumes/schedules.h"

namespace panal {

struct VolumeCommand {
  enum class Kind {
    kSnapshot,
    kListSnapshots,
    kRemoveSnapshot,
    kBackup,
    kVerify,
    kRestoreSnapshot,
    kRestoreLocal,
    kRestoreBackup,
    kExportLocal,  // Sends a `local` volume as a backup. It runs on any node.
  };
  Kind kind = Kind::kListSnapshots;
  std::string volume;
  std::string name = {};  // of the snapshot or the `local` volume
};

struct CommandOutput {
  std::vector<NamedSnapshot> snapshots = {};
  std::vector<ReplicaCheck> checks = {};
  std::string saved_as = {};  // by a restore
};

class VolumeCommands {
 public:
  VolumeCommands(const VolumeContext& context, VolumeSnapshots& snapshots, VolumeSender& sender,
                 VolumeSchedules& schedules, VolumeDivergence& divergence)
      : context_(context),
        snapshots_(snapshots),
        sender_(sender),
        schedules_(schedules),
        divergence_(divergence) {}

  // `copy` is a ready primary. Only kRestoreBackup reads `input`, and only kBackup writes to `output`.
  Task<Result<CommandOutput>> run(CopyPtr copy, VolumeCommand command, Source input, Sink output);
  // Writes a backup archive of the `local` volume of this name, which stays locked meanwhile.
  Task<Result<>> export_local(std::string name, Sink output);

 private:
  Task<Result<NamedSnapshot>> snapshot(CopyPtr copy, std::string name);
  Task<Result<>> back_up(CopyPtr copy, std::string name, Sink output);
  Task<Result<std::string>> restore(CopyPtr copy, VolumeCommand command, Source input);
  Task<Result<>> fill_staged(CopyPtr copy, VolumeCommand command, Source input, Term term);
  Task<Result<std::string>> replace_data(CopyPtr copy, Term term);
  Task<Result<std::string>> save_current_data(CopyPtr copy);

  const VolumeContext& context_;
  VolumeSnapshots& snapshots_;
  VolumeSender& sender_;
  VolumeSchedules& schedules_;
  VolumeDivergence& divergence_;
  AsyncMutex export_mutex_;
};

}  // namespace panal
