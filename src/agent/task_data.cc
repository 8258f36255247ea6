#include "agent/task_data.h"

#include "base/path.h"
#include "swarm/spec/local_volumes.h"

namespace panal {

// The task's status waits for the result.
static constexpr Duration kMountSourceTimeout = 3s;

static Result<bool> is_portable_path(HostFiles& files, const std::string& path) {
  TRY(const FileInfo info, files.stat(path));
  if (!info.is_directory() && !info.is_regular()) return true;
  TRY(const std::string real_path, files.real_path(path));
  const auto mounts = files.mounts();
  bool is_shared = false;
  // A mount point sorts after those above it, so the last match is the path's file system.
  for (const auto& [mount_point, mounted] : *mounts)
    if (is_within(real_path, mount_point)) is_shared = is_network_file_system(mounted.type);
  return is_shared;
}

Task<bool> are_mounts_portable(Shares& shares, const std::map<std::string, Volume>& volumes,
                               std::vector<Mount> mounts) {
  bool has_candidate = false;
  for (const Mount& mount : mounts) {
    if (const std::string path = bound_data_path(mount); !path.empty()) {
      const Result<bool> is_portable =
          co_await shares.access(UserPath(path), is_portable_path, kMountSourceTimeout);
      if (!is_portable.value_or(false)) co_return false;
      has_candidate = true;
    } else if (is_local_volume_mount(mount) && !mount.source.empty()) {
      // The volume may have been created with options that the mount does not repeat.
      const auto volume = volumes.find(mount.source);
      if (volume == volumes.end()) co_return false;
      const auto type = volume->second.options.find("type");
      if (type == volume->second.options.end() || !is_network_file_system(type->second)) co_return false;
      has_candidate = true;
    }
  }
  co_return has_candidate;
}

}  // namespace panal
