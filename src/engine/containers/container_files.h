// Reads, writes and compares the files of a running or stopped container, for `docker cp`, `export`, `commit`
// and `diff`. A sandboxed process does the work, because the container controls the content of its file
// system.
#pragma once
#include "engine/containers/lifecycle.h"

namespace panal {

class ContainerFiles {
 public:
  struct Deps {
    RootfsFiles& rootfs_files;
    const Records& records;
    ContainerEvents& events;
    ContainerMounts& mounts;
    Lifecycle& lifecycle;
  };
  enum class Owner { kFromArchive, kContainerUser };
  enum class Pause { kNo, kYes };

  ContainerFiles(const ContainerHost& host, Deps deps) : host_(host), deps_(deps) {}

  // Returns Docker's path stat (JSON) of a file as the container sees it, or kNotFound.
  Task<Result<std::string>> stat(LivePtr live, std::string path);
  // Passes the path stat to `on_stat` and then a tar archive to `sink`.
  Task<Result<>> read_archive(LivePtr live, std::string path,
                              std::function<Task<Result<>>(std::string stat)> on_stat, Sink sink);
  Task<Result<>> extract_archive(LivePtr live, std::string path, bool no_overwrite_dir_non_dir, Owner owner,
                                 Source source);
  // Writes the root file system as a tar archive, without the mounts.
  Task<Result<>> export_rootfs(LivePtr live, Sink sink);
  // Writes the container's changes as a layer archive, or nothing if it never started. Times are clamped to
  // `epoch`.
  Task<Result<>> export_layer(LivePtr live, Pause pause, Sink sink,
                              std::optional<int64_t> epoch = std::nullopt);
  // Writes Docker's JSON list of the container's changes.
  Task<Result<>> list_changes(LivePtr live, Sink sink);

 private:
  Task<Result<RootfsView>> open_rootfs(LivePtr live);
  Task<Result<RootfsView>> open_with_mounts(LivePtr live);

  const ContainerHost& host_;
  Deps deps_;
};

}  // namespace panal
