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

static constexpr int64_t kBlockBytes = 512;  // in which the kernel counts

static int quota(const Fd& folder, int command, uint32_t id, void* data) {
  const auto encoded = static_cast<unsigned>(QCMD(static_cast<unsigned>(command), PRJQUOTA));
  return static_cast<int>(::syscall(SYS_quotactl_fd, folder.get(), encoded, id, data));
}

static bool has_quotas(const Fd& folder) {
  fs_quota_statv state{};
  state.qs_version = FS_QSTATV_VERSION1;
  return quota(folder, Q_XGETQSTATV, 0, &state) == 0 && (state.qs_flags & FS_QUOTA_PDQ_ENFD);
}

// Nobody keeps a list of projects. The folder's own number names one, in the upper half, since people count
// theirs from 1; one that somebody has limited already is left out.
static Result<uint32_t> free_project(const Fd& folder, const std::string& path) {
  struct stat s{};
  if (::fstat(folder.get(), &s) != 0) return fail(sys_error(errno, "stat", path));
  const auto first = static_cast<uint32_t>(s.st_ino) | 0x80000000u;
  for (uint32_t id = first; id != first + 1000; ++id) {
    fs_disk_quota now{};
    if (id != 0 && (quota(folder, Q_XGETQUOTA, id, &now) != 0 || now.d_blk_hardlimit == 0)) return id;
  }
  return fail(Code::kInternal, "cannot set a quota for " + path + ": no project ID is free");
}

Result<> limit_folder(const std::string& path, int64_t size_bytes) {
  const Fd folder(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!folder) return fail(sys_error(errno, "open", path));
  if (!has_quotas(folder))
    return fail(Code::kUnsupported, path + " is on a filesystem that does not have project quotas enabled");
  fsxattr attributes{};
  if (::ioctl(folder.get(), FS_IOC_FSGETXATTR, &attributes) != 0)
    return fail(sys_error(errno, "read the quota project ID of", path));
  if (attributes.fsx_projid == 0) {
    if (size_bytes == 0) return {};
    TRY(attributes.fsx_projid, free_project(folder, path));
  }
  fs_disk_quota limit{};
  limit.d_version = FS_DQUOT_VERSION;
  limit.d_flags = FS_PROJ_QUOTA;
  limit.d_fieldmask = FS_DQ_BHARD | FS_DQ_BSOFT;
  limit.d_id = attributes.fsx_projid;
  limit.d_blk_hardlimit = static_cast<uint64_t>((size_bytes + kBlockBytes - 1) / kBlockBytes);
  limit.d_blk_softlimit = limit.d_blk_hardlimit;
  if (quota(folder, Q_XSETQLIM, limit.d_id, &limit) != 0)
    return fail(sys_error(errno, "set a quota for", path));
  attributes.fsx_xflags |= FS_XFLAG_PROJINHERIT;
  if (::ioctl(folder.get(), FS_IOC_FSSETXATTR, &attributes) != 0)
    return fail(sys_error(errno, "set the quota project ID of", path));
  return {};
}

}  // namespace panal
