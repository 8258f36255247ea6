// Implements BackupHost. restic runs in the sandbox of `panal-unpack restic`.
#pragma once
#include "io/backup_host.h"
#include "sys/backup/watched_process.h"
#include "sys/loop/asio_loop.h"

namespace panal {

class LinuxBackupHost final : public BackupHost {
 public:
  LinuxBackupHost(AsioLoop& loop, Shares& shares, std::string unpack_path)
      : loop_(loop), shares_(shares), processes_(loop, shares), unpack_path_(std::move(unpack_path)) {}

  Task<Result<>> run_restic(ResticJob job, Source input, Sink output,
                            std::shared_ptr<CancelToken> cancel) override;
  Task<Result<PreparedPass>> prepare_pass(std::string dir, EarlierPass earlier) override;
  Task<TreeSurvey> survey(std::string dir, WallTime since) override;
  Task<bool> is_gone_or_changed(std::string path, WallTime since) override;
  Task<bool> has_unusual_link(std::string dir) override;
  Task<bool> has_injected_file(std::string layer, WallTime container_created) override;
  Task<Result<>> update_local_copy(LocalCopyJob job, std::shared_ptr<CancelToken> cancel) override;
  Task<Result<bool>> mtimes_show_all_changes(std::string old_manifest, std::string new_manifest) override;
  Task<Result<>> copy_tree(std::string from, std::string to) override;
  Task<Result<>> sync_file_system(std::string dir) override;
  Task<bool> share_file_system(std::string dir, std::string other_dir) override;

 private:
  AsioLoop& loop_;
  Shares& shares_;
  WatchedProcesses processes_;
  const std::string unpack_path_;
};

}  // namespace panal
