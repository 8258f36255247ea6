#include "sys/disk/directory_quota.h"

#include <fcntl.h>
#include <linux/dqblk_xfs.h>
#include <linux/fs.h>
#include <linux/quota.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/fd.h"

namespace panal {

static constexpr int64_t kBlockBytes = 512;  // The unit of the kernel's limits.

static int quotactl_project(const Fd& dir, int command, uint32_t id, void* data) {
  const auto encoded = static_cast<unsigned>(QCMD(static_cast<unsigned>(command), PRJQUOTA));
  return static_cast<int>(::syscall(SYS_quotactl_fd, dir.get(), encoded, id, data));
}

// Returns whether the file system enforces project quotas.
static bool has_quotas(const Fd& dir) {
  fs_quota_statv state{};
  state.qs_version = FS_QSTATV_VERSION1;
  return quotactl_project(dir, Q_XGETQSTATV, 0, &state) == 0 && (state.qs_flags & FS_QUOTA_PDQ_ENFD);
}

// There is no registry of project IDs, so the ID is derived from the directory's inode number. It lies in the
// upper half, because administrators count theirs from 1. IDs that already have a limit are skipped.
static Result<uint32_t> find_free_project_id(const Fd& dir, const std::string& path) {
  struct stat info{};
  if (::fstat(dir.get(), &info) != 0) return fail(sys_error(errno, "stat", path));
  const auto first = static_cast<uint32_t>(info.st_ino) | 0x80000000u;
  for (uint32_t id = first; id != first + 1000; ++id) {
    fs_disk_quota current{};
    if (id != 0 && (quotactl_project(dir, Q_XGETQUOTA, id, &current) != 0 || current.d_blk_hardlimit == 0))
      return id;
  }
  return fail(Code::kInternal, "cannot set a quota for " + path + ": no project ID is free");
}

static Result<uint32_t> parent_project_id(const Fd& dir, const std::string& path) {
  const Fd parent(::openat(dir.get(), "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  fsxattr attributes{};
  if (!parent || ::ioctl(parent.get(), FS_IOC_FSGETXATTR, &attributes) != 0)
    return fail(sys_error(errno, "read the quota project ID of the parent of", path));
  return attributes.fsx_projid;
}

Result<> set_directory_quota(const std::string& path, int64_t size_bytes) {
  const Fd dir(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!dir) return fail(sys_error(errno, "open", path));
  if (!has_quotas(dir))
    return fail(Code::kUnsupported, path + " is on a filesystem that does not have project quotas enabled");
  fsxattr attributes{};
  if (::ioctl(dir.get(), FS_IOC_FSGETXATTR, &attributes) != 0)
    return fail(sys_error(errno, "read the quota project ID of", path));
  // An administrator may have put the whole data root into a project, whose limit must not change.
  TRY(const uint32_t inherited_id, parent_project_id(dir, path));
  if (attributes.fsx_projid == 0 || attributes.fsx_projid == inherited_id) {
    if (size_bytes == 0) return {};  // The directory has no limit of its own to remove.
    TRY(attributes.fsx_projid, find_free_project_id(dir, path));
  }
  fs_disk_quota limit{};
  limit.d_version = FS_DQUOT_VERSION;
  limit.d_flags = FS_PROJ_QUOTA;
  limit.d_fieldmask = FS_DQ_BHARD | FS_DQ_BSOFT;
  limit.d_id = attributes.fsx_projid;
  limit.d_blk_hardlimit = static_cast<uint64_t>((size_bytes + kBlockBytes - 1) / kBlockBytes);
  limit.d_blk_softlimit = limit.d_blk_hardlimit;
  if (quotactl_project(dir, Q_XSETQLIM, limit.d_id, &limit) != 0)
    return fail(sys_error(errno, "set a quota for", path));
  // New files and subdirectories inherit the project ID, and so count against the limit.
  attributes.fsx_xflags |= FS_XFLAG_PROJINHERIT;
  if (::ioctl(dir.get(), FS_IOC_FSSETXATTR, &attributes) != 0)
    return fail(sys_error(errno, "set the quota project ID of", path));
  return {};
}

}  // namespace panal
