// Stops a writer shortly before its file system is full, because running tasks may share it. It asks the
// volume pool to grow first.
#pragma once
#include <cstdint>
#include <functional>

#include "base/result.h"

namespace panal {

// An estimate of the space that a new file or directory takes without its data.
inline constexpr int64_t kFileOverheadBytes = 4096;

class SpaceGuard {
 public:
  // Tries to make `bytes` available, and returns when it has finished. Without a function, nothing grows.
  using Grow = std::function<void(int64_t bytes)>;
  // `fd` is any open file on the file system. The guard does not own it.
  SpaceGuard(int fd, Grow grow) : fd_(fd), grow_(std::move(grow)) {}

  // Call it before writing that many bytes. It fails with kPoolFull.
  Result<> claim(int64_t bytes);
  // Marks the error of a write as kPoolFull if the file system has less than 16 MiB or no inodes left. It
  // changes only errors with the code kInternal.
  Error explain(Error error) const;

 private:
  int64_t free_bytes() const;

  int fd_;
  Grow grow_;
  int64_t unchecked_bytes_ = 0;  // How much more may be written before the next check.
};

}  // namespace panal
