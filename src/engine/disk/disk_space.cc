#include "engine/disk/disk_space.h"

#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <cmath>

namespace panal {

static int percent_used(int64_t used, int64_t available) {
  const double total = static_cast<double>(used) + static_cast<double>(available);
  return total <= 0 ? 0 : static_cast<int>(std::ceil(100 * static_cast<double>(used) / total));
}

int DiskSpace::bytes_percent() const { return percent_used(used_bytes, available_bytes); }
int DiskSpace::inodes_percent() const { return percent_used(used_inodes, available_inodes); }
int DiskSpace::percent() const { return std::max(bytes_percent(), inodes_percent()); }

bool DiskSpace::is_full() const {
  constexpr int64_t kMinAvailableBytes = 256 << 20;
  return (bytes_percent() >= 95 && available_bytes < kMinAvailableBytes) || inodes_percent() >= 99;
}

Result<DiskSpace> disk_space(const std::string& path) {
  struct statvfs s{};
  if (::statvfs(path.c_str(), &s) != 0) return fail(sys_error(errno, "statvfs", path));
  DiskSpace space;
  space.used_bytes = static_cast<int64_t>((s.f_blocks - s.f_bfree) * s.f_frsize);
  space.available_bytes = static_cast<int64_t>(s.f_bavail * s.f_frsize);
  space.used_inodes = static_cast<int64_t>(s.f_files - s.f_ffree);
  space.available_inodes = static_cast<int64_t>(s.f_favail);
  return space;
}

}  // namespace panal
