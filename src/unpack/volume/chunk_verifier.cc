#include "unpack/volume/chunk_verifier.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>

#include "unpack/paths.h"
#include "unpack/volume/path_list.h"

namespace panal::replication {

static std::vector<FileRange> whole_range_of(const FileChunk& chunk) {
  if (chunk.bytes.empty()) return {};
  return {{chunk.offset, chunk.offset + std::ssize(chunk.bytes)}};
}

void ChunkVerifier::begin_file(const FileEntry& entry, const FileEntry* source,
                               std::optional<BlockChecksums> checksums) {
  path_ = entry.path;
  content_ = entry.content;
  source_path_ = source ? source->path : "";
  was_source_modified_ = source && (source->size != entry.size || source->mtime != entry.mtime);
  checksums_ = std::move(checksums);
  reported_in_.clear();
}

void ChunkVerifier::report(PathList& list) {
  if (std::ranges::count(reported_in_, &list) > 0) return;
  reported_in_.push_back(&list);
  add_path(list, path_);
}

Result<std::vector<int64_t>> ChunkVerifier::find_damage(const FileChunk& chunk) const {
  if (!checksums_) return std::vector<int64_t>{};
  return checksums_->find_damage(chunk.offset, chunk.bytes);
}

Result<> ChunkVerifier::check(const FileChunk& chunk) {
  TRY(const auto damaged, find_damage(chunk));
  if (!damaged.empty()) report(result_.unrecovered);
  return {};
}

// The block needs no sync, because the repair checks it again.
Result<> ChunkVerifier::keep_for_repair(int64_t offset, std::string_view block) {
  TRYV(make_dirs(options_.repairs_dir));
  const std::string path = options_.repairs_dir + "/" + base_name("/" + content_);
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "create", path));
  report(result_.repairable);
  return write_at(file.get(), offset, block);
}

// Replaces each damaged block with the receiver's if that has the recorded checksum, and returns the others.
Result<std::vector<int64_t>> ChunkVerifier::recover(FileChunk& chunk, const std::vector<int64_t>& damaged,
                                                    const ChunkResponse& response) {
  std::string theirs = response.bytes;
  theirs.resize(chunk.bytes.size());
  std::vector<int64_t> remaining;
  for (const int64_t offset : damaged) {
    const auto position = static_cast<size_t>(offset - chunk.offset);
    const std::string block = theirs.substr(position, kChecksumBlockBytes);
    TRY(const auto still_damaged, checksums_->find_damage(offset, block));
    if (still_damaged.empty()) {
      chunk.bytes.replace(position, block.size(), block);
      chunk.data = {{chunk.offset, chunk.offset + std::ssize(chunk.bytes)}};
    } else if (options_.policy != Policy::kTrustSender) {
      report(result_.unrecovered);
      remaining.push_back(offset);
      continue;
    }
    TRYV(keep_for_repair(offset, std::string_view(chunk.bytes).substr(position, block.size())));
  }
  return remaining;
}

// `chunk` differs from the receiver's, and fails no checksum of the sender. That alone proves nothing,
// because the data may have been damaged before its checksums were recorded.
bool ChunkVerifier::is_receiver_wrong(const FileChunk& chunk, const ChunkResponse& response) const {
  if (was_source_modified_ && checksums_) return true;
  return response.checksums == block_checksums(chunk.bytes) &&
         response.checksums != block_checksums(response.bytes);
}

Result<std::vector<FileRange>> ChunkVerifier::resolve(FileChunk& chunk,
                                                      const std::optional<ChunkDigest>& ours,
                                                      const std::optional<ChunkDigest>& theirs) {
  std::vector<FileRange> nothing;
  TRY(const auto damaged, find_damage(chunk));
  if (damaged.empty() && ours == theirs) return nothing;
  if (damaged.empty() && options_.policy == Policy::kUpdate) return whole_range_of(chunk);

  TRY(const ChunkResponse response, options_.ask({source_path_, chunk.offset}));
  TRY(const auto remaining, recover(chunk, damaged, response));
  if ((damaged.empty() ? ours : chunk.digest()) == theirs) return nothing;
  if (options_.policy == Policy::kUpdate) return whole_range_of(chunk);
  if (!remaining.empty()) return nothing;
  if (options_.policy == Policy::kTrustSender || is_receiver_wrong(chunk, response))
    return whole_range_of(chunk);
  report(result_.undecided);
  return nothing;
}

}  // namespace panal::replication
