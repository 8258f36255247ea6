// Runs the commands of `panal volume` on the primary, and the reading ones on a replica.
#pragma once
#include "agent/volumes/restores.h"
#include "agent/volumes/schedules.h"

namespace panal {

class VolumeCommands {
 public:
  VolumeCommands(const VolumeContext& context, VolumeSnapshots& snapshots, VolumeSender& sender,
                 VolumeSchedules& schedules, VolumeBackups& backups, VolumeRestores& restores)
      : context_(context),
        snapshots_(snapshots),
        sender_(sender),
        schedules_(schedules),
        backups_(backups),
        restores_(restores) {}

  // `copy` is a ready primary, or a ready replica if replica_can_run() permits the command. Only
  // kRestoreBackup reads `input`, and only kBackup writes to `output`.
  Task<Result<CommandOutput>> run(CopyPtr copy, VolumeCommand command, Source input, Sink output);
  // Writes a backup archive of the `local` volume of this name, which stays locked meanwhile.
  Task<Result<>> export_local(std::string name, Sink output);

 private:
  Task<Result<NamedSnapshot>> snapshot(CopyPtr copy, VolumeCommand command);
  Task<Result<std::vector<NamedSnapshot>>> list_snapshots(CopyPtr copy);
  Task<Result<>> remove_snapshot(CopyPtr copy, VolumeCommand command);
  Task<Result<>> back_up(CopyPtr copy, VolumeCommand command, Sink output);
  Task<Result<>> back_up_directory(CopyPtr copy, Sink output);
  Task<Result<>> back_up_replica(CopyPtr copy, Sink output);
  Task<Result<BackupResult>> write_archive(CopyPtr copy, std::string tree, BackupLabel label, Sink output);
  Task<Result<std::vector<BackupInfo>>> list_backups(CopyPtr copy);
  Task<Result<std::string>> restore(CopyPtr copy, VolumeCommand command, Source input);
  Task<Result<>> fill_staged(CopyPtr copy, std::string dir, VolumeCommand command, Source input);

  const VolumeContext& context_;
  VolumeSnapshots& snapshots_;
  VolumeSender& sender_;
  VolumeSchedules& schedules_;
  VolumeBackups& backups_;
  VolumeRestores& restores_;
  AsyncMutex export_mutex_;
};

BackupInfo describe_backup(const BackupLabel& label);

}  // namespace panal
