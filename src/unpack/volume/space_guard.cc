#include "unpack/volume/space_guard.h"

#include <sys/statvfs.h>

#include <algorithm>

#include "io/volume_pool.h"

namespace panal {

static constexpr int64_t kKeptFreeBytes = 16 << 20;
static constexpr int64_t kSpaceCheckIntervalBytes = 8 << 20;
// If a write would leave less than half of this much space, the pool is asked for the write plus this much.
static constexpr int64_t kGrowthStepBytes = 256 << 20;

int64_t SpaceGuard::free_bytes() const {
  struct statvfs disk;
  // A tmpfs may be unlimited. After an error, the write itself reports the cause.
  if (::fstatvfs(fd_, &disk) != 0 || disk.f_blocks == 0) return INT64_MAX;
  // A file system without free inodes counts as full. One without a limit on inodes reports a total of 0.
  if (disk.f_files > 0 && disk.f_favail == 0) return 0;
  return static_cast<int64_t>(disk.f_bavail * disk.f_frsize);
}

Result<> SpaceGuard::claim(int64_t bytes) {
  // Small writes draw on the allowance from the last check, which saves a system call for each.
  if (bytes <= unchecked_bytes_) {
    unchecked_bytes_ -= bytes;
    return {};
  }
  if (grow_ && free_bytes() - bytes < kGrowthStepBytes / 2 && bytes < INT64_MAX - kGrowthStepBytes)
    grow_(bytes + kGrowthStepBytes);
  const int64_t remaining = free_bytes() - bytes;
  if (remaining < kKeptFreeBytes) return fail(Code::kInternal, kPoolFull, "no space left on device");
  unchecked_bytes_ = std::min(remaining - kKeptFreeBytes, kSpaceCheckIntervalBytes);
  return {};
}

Error SpaceGuard::explain(Error error) const {
  if (error.code != Code::kInternal || free_bytes() >= kKeptFreeBytes) return error;
  return with_reason(kPoolFull, std::move(error));
}

}  // namespace panal
