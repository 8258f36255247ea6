// Reads, hashes and writes the data of regular files without filling their holes. The cost depends on the
// amount of data, and not on a file's size.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/fd.h"
#include "filetree/manifest.h"

namespace panal {

struct FileRange {
  int64_t begin = 0, end = 0;
  int64_t length() const { return end - begin; }
};

// Up to kVolumeChunkBytes of a file, with zeros for its holes.
struct FileChunk {
  int64_t offset = 0;
  std::string bytes;
  std::vector<FileRange> data;  // The parts that are not holes, as ascending offsets in the file.

  std::string_view view(FileRange range) const;
  // `range` must be inside the chunk.
  FileChunk slice(FileRange range) const;
  // Returns nullopt if the chunk is all zeros, so that a hole equals written zeros.
  std::optional<ChunkDigest> digest() const;
};

class SparseFile {
 public:
  // Without a descriptor, the file is one hole.
  explicit SparseFile(Fd fd = {}) : fd_(std::move(fd)) {}
  int fd() const { return fd_.get(); }

  // Returns the first run of data in `range`, which is empty if there is none.
  Result<FileRange> next_data(FileRange range);
  // Visits the chunks of `range` that have data. Whatever a concurrent writer has truncated reads as zeros.
  Result<> for_each_chunk(FileRange range, const std::function<Result<>(const FileChunk&)>& visit);

 private:
  Fd fd_;
  // The last result of the kernel, whose search for the next hole is slow in a fragmented file. There is no
  // data between `searched_from_` and `found_`.
  int64_t searched_from_ = 0;
  FileRange found_;
};

// Fills the buffer, or fails.
Result<> read_exactly(int fd, int64_t offset, std::string& buffer);
Result<> write_at(int fd, int64_t offset, std::string_view bytes);
Result<> punch_hole(int fd, FileRange range);
// Copies a range to the same offset of another file. A large range becomes a reflink if possible.
Result<> copy_range(int from, int to, FileRange range);

}  // namespace panal
