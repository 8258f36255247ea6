// An XFS file system in a file, which grows and shrinks while it is mounted. Every block that XFS can use is
// allocated in the file, because a sparse file on a full disk would accept writes and then lose them.
//
// XFS cannot shrink, so a balloon file inside it takes the excess blocks, which are then punched out of the
// image. All calls block, and only one may run at a time.
#pragma once
#include <string>
#include <vector>

#include "base/fd.h"
#include "sys/volumes/pool_size.h"

namespace panal {

struct FileSystemSpace {
  int64_t total_bytes = 0, free_bytes = 0;
  bool has_free_inodes = true;
};
// Returns zeros if the path cannot be examined.
FileSystemSpace file_system_space(const std::string& path);

class PoolImage {
 public:
  PoolImage(std::string path, std::string mount_point)
      : path_(std::move(path)), mount_point_(std::move(mount_point)) {}

  bool exists() const { return panal::exists(path_); }
  // These two are cheap and may run at any time.
  bool is_mounted() const;
  PoolSpace space() const;

  // An image is created in three steps: allocate(), the mkfs command that it returns, and finish_creation().
  // The image appears under its path only in the last step.
  Result<std::vector<std::string>> allocate(int64_t size_bytes, const std::string& mkfs_program) const;
  Result<> finish_creation() const;

  Result<> mount() const;
  // Unmounts and deletes the image, also one that is incomplete. Fails if it is in use.
  Result<> destroy() const;
  // Grows or shrinks the free space. Zero only allocates the holes that fstrim or a sparse copy has made.
  Result<> resize(int64_t change_bytes) const;
  // Returns whether more of the image is unallocated than the balloon accounts for.
  bool has_unexpected_holes() const;

 private:
  std::string unfinished_path() const { return path_ + ".new"; }
  Result<> grow(const Fd& image, const Fd& balloon, int64_t bytes) const;

  std::string path_, mount_point_;
};

}  // namespace panal
