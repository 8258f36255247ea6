#include "daemon/secrets_tmpfs.h"

#include <linux/magic.h>
#include <sys/mount.h>
#include <sys/statfs.h>

#include "base/fd.h"

namespace panal {

Result<> mount_secrets_tmpfs(const std::string& dir) {
  TRYV(make_dirs(dir, 0700));
  // The mount is not noexec, because a config may be a script.
  const auto mount_with = [&dir](unsigned long flags) {
    return ::mount("tmpfs", dir.c_str(), "tmpfs", flags, "mode=700,size=50%") == 0;
  };
  struct statfs stats{};
  const bool is_on_tmpfs = ::statfs(dir.c_str(), &stats) == 0 && stats.f_type == TMPFS_MAGIC;
  if (!is_on_tmpfs) return mount_with(0) ? Result<>{} : fail(sys_error(errno, "mount tmpfs", dir));

  // An existing mount may have the smaller limit of an earlier release.
  if (mount_with(MS_REMOUNT)) return {};
  // This is a plain directory in a tmpfs such as /run, which is often small and noexec. It remains in use if
  // the mount fails, or if the mount would hide files that an earlier release has stored there.
  if (list_dir(dir).empty()) (void)mount_with(0);
  return {};
}

}  // namespace panal
