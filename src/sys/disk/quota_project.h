// Reads and sets the project of an open file or directory, against whose quota it counts. A file system keeps
// the projects even if it enforces no quotas.
#pragma once
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdint>

#include "base/result.h"

namespace panal {

// Returns 0 if the file is in no project, or if the file system has none.
inline uint32_t quota_project(int fd) {
  fsxattr attributes{};
  return ::ioctl(fd, FS_IOC_FSGETXATTR, &attributes) == 0 ? attributes.fsx_projid : 0;
}

// A directory passes the project on to its new entries.
inline Result<> set_quota_project(int fd, uint32_t project) {
  fsxattr attributes{};
  struct stat info{};
  if (::fstat(fd, &info) != 0 || ::ioctl(fd, FS_IOC_FSGETXATTR, &attributes) != 0)
    return fail(sys_error(errno, "read a quota project ID"));
  attributes.fsx_projid = project;
  if (S_ISDIR(info.st_mode)) attributes.fsx_xflags |= FS_XFLAG_PROJINHERIT;
  if (::ioctl(fd, FS_IOC_FSSETXATTR, &attributes) != 0)
    return fail(sys_error(errno, "set a quota project ID"));
  return {};
}

}  // namespace panal
