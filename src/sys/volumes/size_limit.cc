#include "sys/volumes/size_limit.h"

#include <fcntl.h>

#include <cerrno>

#include "sys/disk/directory_quota.h"
#include "sys/disk/quota_project.h"
#include "sys/volumes/snapshot_store.h"
#include "sys/volumes/volume_files.h"

namespace panal {

// As in set_directory_quota(), a project's ID is its directory's inode number with this bit.
static constexpr uint32_t kDerivedProjectBit = 0x80000000;

static Result<Fd> open_project_directory(int parent, const std::string& path) {
  Fd dir(::openat(parent, path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!dir) return fail(sys_error(errno, "open", path));
  return dir;
}

static Result<> lift_size_limit(const std::string& dir) {
  const Result<> lifted = set_directory_quota(dir, 0);
  return !lifted && lifted.error().code == Code::kUnsupported ? Result<>{} : lifted;
}

// Symlinks, FIFOs and devices cannot be opened, so they stay outside the project.
static Result<> move_files_into_project(const std::string& dir, uint32_t project) {
  TRYV(scan_directory(dir, [&](FileEntry& entry, int parent, const std::string& name) -> Result<> {
    if (!entry.is_directory() && !entry.is_regular()) return {};
    const auto file = entry.is_directory() ? open_project_directory(parent, name)
                                           : open_scanned_file(entry, parent, name, O_RDONLY);
    if (!file) return file.error().code == Code::kNotFound ? Result<>{} : fail(file.error());
    return set_quota_project(file->get(), project);
  }));
  return sync_file_system(dir);
}

Result<> create_quota_project(const std::string& dir) {
  TRY(const Fd root, open_project_directory(AT_FDCWD, dir));
  struct stat info{};
  if (::fstat(root.get(), &info) != 0) return fail(sys_error(errno, "stat", dir));
  TRYV(set_quota_project(root.get(), static_cast<uint32_t>(info.st_ino) | kDerivedProjectBit));
  // A deleted directory with the same inode number may have left its limit.
  return lift_size_limit(dir);
}

Result<> limit_directory_size(const std::string& dir, int64_t bytes, const std::string& marker_path) {
  TRY(const Fd root, open_project_directory(AT_FDCWD, dir));
  TRY(const Fd parent, open_project_directory(root.get(), ".."));
  const auto has_own_project = [&] { return quota_project(root.get()) != quota_project(parent.get()); };
  if (bytes > 0 && !has_own_project()) {
    TRYV(set_directory_quota(dir, 0));  // This only fails if there are no quotas.
    TRYV(write_file_atomic(marker_path, ""));
  }
  TRYV(bytes > 0 ? set_directory_quota(dir, bytes) : lift_size_limit(dir));
  if (!exists(marker_path)) return {};
  if (has_own_project()) TRYV(move_files_into_project(dir, quota_project(root.get())));
  return remove_tree(marker_path);
}

}  // namespace panal
