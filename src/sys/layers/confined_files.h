// Implements RootfsFiles by running panal-unpack, which can see only the files of the one container.
#pragma once
#include <string>
#include <vector>

#include "image/copy_job.h"
#include "io/rootfs_files.h"
#include "sys/loop/asio_loop.h"

namespace panal {

class ConfinedFiles final : public RootfsFiles {
 public:
  ConfinedFiles(AsioLoop& loop, std::string unpack_path)
      : loop_(loop), unpack_path_(std::move(unpack_path)) {}
  Task<Result<std::string>> stat(RootfsView rootfs, std::string path) override;
  Task<Result<>> read_archive(RootfsView rootfs, std::string path,
                              std::function<Task<Result<>>(std::string stat)> on_stat, Sink sink) override;
  Task<Result<>> extract_archive(RootfsView rootfs, std::string path, ExtractOptions options,
                                 Source source) override;
  Task<Result<>> export_rootfs(RootfsView rootfs, Sink sink) override;
  Task<Result<>> export_layer(std::string upper, std::optional<int64_t> epoch, Sink sink) override;
  Task<Result<>> list_changes(std::string upper, std::vector<std::string> layers, Sink sink) override;
  Task<Result<CopyDigest>> copy_digest(CopyRequest request) override;
  Task<Result<>> copy_layer(std::string base, CopyRequest request, Sink sink) override;

 private:
  struct RecentDigest {
    std::string sources;
    std::vector<CopyDigestCheckpoint> checkpoints;
  };

  AsioLoop& loop_;
  std::string unpack_path_;
  std::vector<RecentDigest> recent_digests_;  // oldest first
};

}  // namespace panal
