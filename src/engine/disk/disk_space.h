// The size and free space of a file system.
#pragma once
#include <cstdint>
#include <string>

#include "base/result.h"

namespace panal {

struct DiskSpace {
  int64_t used_bytes = 0;
  int64_t available_bytes = 0;  // without the blocks that are reserved for root
  int64_t used_inodes = 0;
  int64_t available_inodes = 0;  // both are 0 on file systems that allocate inodes on demand

  // As `df` and `df -i` compute them: rounded up, and 100 when only reserved blocks are left.
  int bytes_percent() const;
  int inodes_percent() const;
  // The higher of the two. Image garbage collection compares it with the disk watermark.
  int percent() const;
  // Whether an ordinary image or container is likely not to fit.
  bool is_full() const;
};

// Measures the file system that holds `path`.
Result<DiskSpace> disk_space(const std::string& path);

}  // namespace panal
