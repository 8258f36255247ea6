#include "filetree/extent_diff.h"

#include <linux/fiemap.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <limits>

namespace panal {

static constexpr uint32_t kExtentsPerBatch = 512;
// A file up to this size is cloned whole, which is faster than a comparison.
static constexpr int64_t kSmallFileBytes = 1 << 20;
// A clone blocks the application's reads and writes of the file, so a large range is cloned in steps.
static constexpr int64_t kCloneStepBytes = 32 << 20;
// The largest block size of XFS and btrfs.
static constexpr int64_t kMaxBlockBytes = 64 << 10;

Result<> ExtentReader::read_batch() {
  std::vector<uint64_t> buffer((sizeof(fiemap) + kExtentsPerBatch * sizeof(fiemap_extent)) /
                               sizeof(uint64_t));
  auto* request = reinterpret_cast<fiemap*>(buffer.data());
  request->fm_start = batch_.empty() ? 0 : static_cast<uint64_t>(batch_.back().end());
  request->fm_length = FIEMAP_MAX_OFFSET - request->fm_start;
  // Only the first request flushes dirty pages, so that their blocks are allocated.
  request->fm_flags = batch_.empty() ? FIEMAP_FLAG_SYNC : 0;
  request->fm_extent_count = kExtentsPerBatch;
  if (::ioctl(fd_, FS_IOC_FIEMAP, request) != 0) return fail(sys_error(errno, "list extents"));

  batch_.clear();
  index_ = 0;
  for (uint32_t i = 0; i < request->fm_mapped_extents; ++i) {
    const fiemap_extent& found = request->fm_extents[i];
    batch_.push_back({static_cast<int64_t>(found.fe_logical), static_cast<int64_t>(found.fe_length),
                      static_cast<int64_t>(found.fe_physical), found.fe_flags});
  }
  at_end_ = batch_.empty() || (batch_.back().flags & FIEMAP_EXTENT_LAST) != 0;
  return {};
}

Result<std::optional<Extent>> ExtentReader::next() {
  if (index_ == batch_.size() && !at_end_) TRYV(read_batch());
  if (index_ == batch_.size()) return std::nullopt;
  return batch_[index_++];
}

namespace {

// Walks over a file's data. Space that was preallocated and never written counts as a hole.
class DataCursor {
 public:
  explicit DataCursor(int fd) : reader_(fd) {}

  // Moves to `offset`. The cursor cannot move backwards.
  Result<> seek(int64_t offset) {
    offset_ = offset;
    while (extent_.end() <= offset || (extent_.flags & FIEMAP_EXTENT_UNWRITTEN) != 0) {
      TRY(const auto next, reader_.next());
      // After the last extent, the rest of the file is one endless hole.
      extent_ = next.value_or(Extent{.offset = std::numeric_limits<int64_t>::max()});
    }
    return {};
  }
  // Returns where the current extent or hole ends.
  int64_t boundary() const { return in_hole() ? extent_.offset : extent_.end(); }

  // Returns whether two cursors at the same offset are both in a hole or point to the same block. False means
  // only that the data may differ.
  bool has_same_data(const DataCursor& other) const {
    if (in_hole() || other.in_hole()) return in_hole() && other.in_hole();
    const Extent& theirs = other.extent_;
    const uint32_t flags = extent_.flags | theirs.flags;
    // Such an extent has no block address of its own that could be compared, so it counts as changed.
    if ((flags & (FIEMAP_EXTENT_UNKNOWN | FIEMAP_EXTENT_NOT_ALIGNED)) != 0) return false;
    // Every part of a compressed extent reports the address of the whole.
    if ((flags & FIEMAP_EXTENT_ENCODED) != 0)
      return extent_.physical == theirs.physical && extent_.offset == theirs.offset;
    // The extents may start at different offsets. They share data if they map an offset to the same block.
    return extent_.physical - extent_.offset == theirs.physical - theirs.offset;
  }

 private:
  bool in_hole() const { return offset_ < extent_.offset; }

  ExtentReader reader_;
  Extent extent_;  // The first one that ends after `offset_`.
  int64_t offset_ = 0;
};

Result<int64_t> file_size(int fd) {
  struct stat info{};
  if (::fstat(fd, &info) != 0) return fail(sys_error(errno, "stat"));
  return info.st_size;
}

Result<> clone_range(int source_fd, int clone_fd, int64_t offset, int64_t length) {
  for (const int64_t end = offset + length; offset < end; offset += kCloneStepBytes) {
    const file_clone_range range{.src_fd = source_fd,
                                 .src_offset = static_cast<uint64_t>(offset),
                                 .src_length = static_cast<uint64_t>(std::min(kCloneStepBytes, end - offset)),
                                 .dest_offset = static_cast<uint64_t>(offset)};
    if (::ioctl(clone_fd, FICLONERANGE, &range) != 0) return fail(sys_error(errno, "clone"));
  }
  return {};
}

// Copies FS_NOCOW_FL to the clone. btrfs clones only between files that agree on this flag, and only an empty
// file can change it.
void copy_no_cow_flag(int source_fd, int clone_fd) {
  int flags = 0;
  if (::ioctl(source_fd, FS_IOC_GETFLAGS, &flags) != 0 || (flags & FS_NOCOW_FL) == 0) return;
  flags = FS_NOCOW_FL;
  (void)::ioctl(clone_fd, FS_IOC_SETFLAGS, &flags);  // The clone reports the failure.
}

// Resizes the clone to `size`, and clones the ranges in which it does not share blocks with the source.
Result<> clone_changed_ranges(int source_fd, int clone_fd, int64_t size) {
  if (::ftruncate(clone_fd, size) != 0) return fail(sys_error(errno, "truncate"));
  // The first block is cloned whether or not it has changed. Unlike a listing of extents, a clone takes the
  // inode's lock, and so it waits for writes in progress.
  TRYV(clone_range(source_fd, clone_fd, 0, kMaxBlockBytes));
  return for_each_changed_range(clone_fd, source_fd, [&](int64_t offset, int64_t length) {
    return clone_range(source_fd, clone_fd, offset, length);
  });
}

}  // namespace

Result<> for_each_changed_range(int base_fd, int new_fd, const ChangedRange& fn) {
  TRY(const int64_t size, file_size(new_fd));
  DataCursor base(base_fd);
  DataCursor current(new_fd);
  // The loop advances from one extent boundary of either file to the next. Adjacent changed ranges are
  // merged: the current one starts at `changed_from`, and is reported when equal data follows.
  int64_t changed_from = 0;
  for (int64_t offset = 0; offset < size;) {
    TRYV(base.seek(offset));
    TRYV(current.seek(offset));
    const int64_t end = std::min({base.boundary(), current.boundary(), size});
    if (base.has_same_data(current)) {
      if (changed_from < offset) TRYV(fn(changed_from, offset - changed_from));
      changed_from = end;
    }
    offset = end;
  }
  return changed_from < size ? fn(changed_from, size - changed_from) : Result<>{};
}

Result<> update_clone(int source_fd, int clone_fd) {
  TRY(const int64_t size, file_size(source_fd));
  TRY(const int64_t old_size, file_size(clone_fd));
  if (old_size == 0) copy_no_cow_flag(source_fd, clone_fd);
  if (size > kSmallFileBytes) return clone_changed_ranges(source_fd, clone_fd, size);
  // FICLONE does not shrink its destination, so the old content is removed first.
  if (old_size > 0 && ::ftruncate(clone_fd, 0) != 0) return fail(sys_error(errno, "truncate"));
  if (::ioctl(clone_fd, FICLONE, source_fd) != 0) return fail(sys_error(errno, "clone"));
  return {};
}

}  // namespace panal
