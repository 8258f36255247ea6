#include "unpack/volume/sparse_file.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "sys/tls/sha256_digest.h"
#include "unpack/volume/messages.h"

namespace panal {

// Reflinks of smaller ranges are slower than copies, and fragment the file.
static constexpr int64_t kMinReflinkBytes = 1 << 20;

// Returns the number of bytes read, which is less than requested only at the end of the file.
static Result<size_t> read_at(int fd, int64_t offset, char* buffer, size_t size) {
  size_t done = 0;
  while (done < size) {
    const ssize_t count = ::pread(fd, buffer + done, size - done, offset + static_cast<int64_t>(done));
    if (count < 0) return fail(sys_error(errno, "read"));
    if (count == 0) break;
    done += static_cast<size_t>(count);
  }
  return done;
}

std::string_view FileChunk::view(FileRange range) const {
  return std::string_view(bytes).substr(range.begin - offset, range.length());
}

FileChunk FileChunk::slice(FileRange range) const {
  FileChunk part{.offset = range.begin, .bytes = std::string(view(range))};
  for (const FileRange run : data)
    if (const FileRange common{std::max(run.begin, range.begin), std::min(run.end, range.end)};
        common.length() > 0)
      part.data.push_back(common);
  return part;
}

std::optional<ChunkDigest> FileChunk::digest() const {
  // The bytes are all zeros if the first one is, and each equals its successor.
  if (bytes.front() == '\0' && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0)
    return std::nullopt;
  Sha256Digest hash;
  hash.add(bytes);
  return ChunkDigest{offset / kVolumeChunkBytes, hash.finish_bytes()};
}

Result<FileRange> SparseFile::next_data(FileRange range) {
  if (!fd_ || range.length() <= 0) return FileRange{range.end, range.end};
  // The kernel is asked only if its last result does not cover the start of the range.
  if (range.begin < searched_from_ || range.begin >= found_.end) {
    searched_from_ = range.begin;
    found_.begin = ::lseek(fd_.get(), range.begin, SEEK_DATA);
    found_.end = found_.begin < 0 ? -1 : ::lseek(fd_.get(), found_.begin, SEEK_HOLE);
    if (found_.end < 0 && errno != ENXIO) return fail(sys_error(errno, "lseek"));
    // ENXIO means that there is no more data up to the end of the file.
    if (found_.end < 0) found_ = {INT64_MAX, INT64_MAX};
    // A concurrent writer may have punched a hole between the two calls.
    if (found_.end == found_.begin && found_.end != INT64_MAX) ++found_.end;
  }
  return FileRange{std::clamp(found_.begin, range.begin, range.end), std::min(found_.end, range.end)};
}

Result<> SparseFile::for_each_chunk(FileRange range, const std::function<Result<>(const FileChunk&)>& visit) {
  FileChunk chunk;
  for (;;) {
    TRY(FileRange data, next_data(range));
    if (data.length() == 0) return {};
    // A chunk spans from one multiple of kVolumeChunkBytes to the next, limited to `range`. The inner loop
    // reads its runs of data, and its holes stay zeros.
    const int64_t aligned = data.begin / kVolumeChunkBytes * kVolumeChunkBytes;
    const int64_t end = aligned + std::min(kVolumeChunkBytes, range.end - aligned);
    chunk.offset = std::max(aligned, range.begin);
    chunk.bytes.resize(end - chunk.offset);
    chunk.data.clear();
    data.end = std::min(data.end, end);
    if (data.length() < std::ssize(chunk.bytes)) std::memset(chunk.bytes.data(), 0, chunk.bytes.size());
    while (data.length() > 0) {
      char* const bytes = chunk.bytes.data() + (data.begin - chunk.offset);
      TRY(const size_t count, read_at(fd_.get(), data.begin, bytes, data.length()));
      std::memset(bytes + count, 0, data.length() - count);
      chunk.data.push_back(data);
      TRY(data, next_data({data.end, end}));
    }
    TRYV(visit(chunk));
    range.begin = end;
  }
}

Result<> read_exactly(int fd, int64_t offset, std::string& buffer) {
  TRY(const size_t count, read_at(fd, offset, buffer.data(), buffer.size()));
  if (count < buffer.size()) return fail(Code::kInternal, "a file was truncated while it was being read");
  return {};
}

Result<> write_at(int fd, int64_t offset, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = ::pwrite(fd, bytes.data(), bytes.size(), offset);
    if (count < 0) return fail(sys_error(errno, "write"));
    bytes.remove_prefix(static_cast<size_t>(count));
    offset += count;
  }
  return {};
}

Result<> punch_hole(int fd, FileRange range) {
  if (::fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, range.begin, range.length()) != 0)
    return fail(sys_error(errno, "punch a hole"));
  return {};
}

Result<> copy_range(int from, int to, FileRange range) {
  while (range.length() >= kMinReflinkBytes) {
    loff_t from_offset = range.begin, to_offset = range.begin;
    // The call fails across file systems. The loop below reports any other error.
    const ssize_t count = ::copy_file_range(from, &from_offset, to, &to_offset, range.length(), 0);
    if (count <= 0) break;
    range.begin += count;
  }
  std::string buffer;
  while (range.length() > 0) {
    buffer.resize(std::min(range.length(), kVolumeChunkBytes));
    TRYV(read_exactly(from, range.begin, buffer));
    TRYV(write_at(to, range.begin, buffer));
    range.begin += std::ssize(buffer);
  }
  return {};
}

}  // namespace panal
