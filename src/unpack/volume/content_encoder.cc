#include "unpack/volume/content_encoder.h"

#include <fcntl.h>

#include <algorithm>
#include <deque>

#include "filetree/extent_diff.h"
#include "unpack/volume/staging_area.h"

namespace panal::replication {

// A database changes pages all over its files, and reading them one at a time would leave the disk mostly
// idle. The kernel is therefore asked for this many ranges in advance.
static constexpr size_t kReadAheadRanges = 256;

ContentEncoder::ContentEncoder(Options options) : options_(std::move(options)) {
  std::ranges::sort(options_.staged_chunks);
}

Result<> ContentEncoder::send_hole(FileRange range) {
  return range.length() > 0 ? options_.emit(Hole{range.begin, range.length()}) : Result<>{};
}

Result<> ContentEncoder::send_chunk(const FileEntry& entry, const FileChunk& chunk, int64_t& position) {
  for (const FileRange data : chunk.data) {
    TRYV(send_hole({position, data.begin}));
    position = data.end;
    const std::string_view bytes = chunk.view(data);
    // The receiver already has this data from an interrupted transfer, so only its position is sent.
    if (!options_.staged_chunks.empty() &&
        std::ranges::binary_search(options_.staged_chunks,
                                   staged_chunk_hash(staged_name(entry.path), data.begin, bytes))) {
      TRYV(options_.emit(Staged{data.begin, data.length()}));
      continue;
    }
    TRYV(options_.emit(Data{data.begin, std::string(bytes)}));
    data_bytes_ += data.length();
  }
  return {};
}

// Sends all data and holes in `range`, and records the digests of its chunks if `options_.digests` is set.
Result<> ContentEncoder::send_range(const FileEntry& entry, SparseFile& file, FileRange range) {
  int64_t position = range.begin;
  TRYV(file.for_each_chunk(range, [&](const FileChunk& chunk) -> Result<> {
    options_.on_progress(chunk.offset);
    if (options_.digests)
      if (const auto digest = chunk.digest()) TRYV(options_.digests->add(*digest));
    if (options_.verifier) TRYV(options_.verifier->check(chunk));
    return send_chunk(entry, chunk, position);
  }));
  return send_hole({position, range.end});
}

Result<> ContentEncoder::send_whole(const FileEntry& entry, SparseFile& file) {
  return send_range(entry, file, {0, entry.size});
}

Result<> ContentEncoder::send_changed_extents(const FileEntry& entry, SparseFile& file, const FileEntry& base,
                                              const SparseFile& base_file) {
  const int64_t common_size = std::min(entry.size, base.size);
  std::deque<FileRange> queued;
  const auto send_oldest = [&] {
    const FileRange range = queued.front();
    queued.pop_front();
    return send_range(entry, file, range);
  };
  if (common_size > 0)
    TRYV(for_each_changed_range(base_file.fd(), file.fd(), [&](int64_t offset, int64_t length) -> Result<> {
      // Whatever the file has grown by is sent at the end.
      if (offset >= common_size) return {};
      // The hint covers at most one chunk, because the kernel reads ahead in a longer range by itself.
      (void)::posix_fadvise(file.fd(), offset, std::min(length, kVolumeChunkBytes), POSIX_FADV_WILLNEED);
      queued.push_back({offset, offset + std::min(length, common_size - offset)});
      return queued.size() > kReadAheadRanges ? send_oldest() : Result<>{};
    }));
  while (!queued.empty()) TRYV(send_oldest());
  return send_range(entry, file, {common_size, entry.size});
}

Result<> ContentEncoder::update_chunk(const FileEntry& entry, const FileChunk& chunk,
                                      const std::optional<ChunkDigest>& theirs) {
  // A chunk of zeros has no digest, so it also equals a hole in the base.
  const auto ours = chunk.digest();
  if (ours && options_.digests) TRYV(options_.digests->add(*ours));
  FileChunk resolved = chunk;
  std::vector<FileRange> ranges;
  if (options_.verifier) {
    TRY(ranges, options_.verifier->resolve(resolved, ours, theirs));
  } else if (ours != theirs) {
    ranges.push_back({chunk.offset, chunk.offset + std::ssize(chunk.bytes)});
  }
  for (const FileRange range : ranges) {
    int64_t position = range.begin;
    TRYV(send_chunk(entry, resolved.slice(range), position));
    TRYV(send_hole({position, range.end}));
  }
  return {};
}

Result<> ContentEncoder::send_changed_chunks(const FileEntry& entry, SparseFile& file,
                                             TreeVersion::Cursor& base) {
  const int64_t chunk_count = entry.size / kVolumeChunkBytes + (entry.size % kVolumeChunkBytes > 0 ? 1 : 0);
  TRY(auto old_digest, base.next_digest());
  // for_each_chunk() skips holes. A chunk below `index` that still has an unread digest in the base therefore
  // had data and has become a hole.
  const auto erase_chunks_before = [&](int64_t index) -> Result<> {
    while (old_digest && old_digest->index < index) {
      const int64_t begin = old_digest->index * kVolumeChunkBytes;
      const std::string zeros(std::min(kVolumeChunkBytes, entry.size - begin), '\0');
      TRYV(update_chunk(entry, {.offset = begin, .bytes = zeros}, old_digest));
      TRY(old_digest, base.next_digest());
    }
    return {};
  };
  TRYV(file.for_each_chunk({0, entry.size}, [&](const FileChunk& chunk) -> Result<> {
    options_.on_progress(chunk.offset);
    const int64_t index = chunk.offset / kVolumeChunkBytes;
    TRYV(erase_chunks_before(index));
    std::optional<ChunkDigest> expected;
    if (old_digest && old_digest->index == index) {
      expected = old_digest;
      TRY(old_digest, base.next_digest());
    }
    return update_chunk(entry, chunk, expected);
  }));
  return erase_chunks_before(chunk_count);
}

}  // namespace panal::replication
