// Finds the differences between two clones of a file without reading them. Blocks that both files share are
// equal, because XFS and btrfs copy a shared block before they write to it. All calls block.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/result.h"

namespace panal {

struct Extent {
  int64_t offset = 0, length = 0;  // In the file.
  int64_t physical = 0;            // On the device.
  uint32_t flags = 0;              // FIEMAP_EXTENT_*

  int64_t end() const { return offset + length; }
};

// Lists a file's extents in order, a batch at a time. It first writes the file's dirty pages to the disk.
class ExtentReader {
 public:
  explicit ExtentReader(int fd) : fd_(fd) {}
  // Returns nullopt after the last extent.
  Result<std::optional<Extent>> next();

 private:
  Result<> read_batch();

  int fd_;
  std::vector<Extent> batch_;
  size_t index_ = 0;
  bool at_end_ = false;
};

using ChangedRange = std::function<Result<>(int64_t offset, int64_t length)>;

// Calls `fn` in order for the ranges of `new_fd` that may differ from `base_fd`, including data that has
// become a hole. A range past the end of the base counts as a hole there. Both files must be on one file
// system.
Result<> for_each_changed_range(int base_fd, int new_fd, const ChangedRange& fn);

// Makes `clone_fd` an exact clone of `source_fd`, at a cost that depends on what has changed since the last
// call. It waits for writes in progress and flushes memory mappings, so that any later write changes the
// source's ctime. The clone is inconsistent if the source changes meanwhile.
Result<> update_clone(int source_fd, int clone_fd);

}  // namespace panal
