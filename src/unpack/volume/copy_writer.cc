#include "unpack/volume/copy_writer.h"

#include <fcntl.h>
#include <fmt/core.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cstring>

#include "base/text.h"
#include "unpack/volume/copy_record.h"

namespace panal {

// With more changed entries, one sync of the file system is faster, although it includes unrelated data.
static constexpr size_t kMaxSinglySyncedCount = 1000;
static constexpr int64_t kCopyFlushIntervalBytes = 8 << 20;
static constexpr int64_t kCopyProgressIntervalBytes = 8 << 20;
static constexpr size_t kMaxFileDigestBytes = 64 << 20;

Result<> CopyWriter::check_space(int64_t bytes) const {
  struct statvfs disk{};
  if (::fstatvfs(tree_.root(), &disk) != 0) return fail(sys_error(errno, "statvfs"));
  if (disk.f_blocks == 0) return {};  // A tmpfs may be unlimited.
  const uint64_t reserve = job_.reserve.bytes_of(disk.f_blocks * disk.f_frsize);
  const auto refuse = [this](const std::string& amount) {
    return fail(Code::kInternal,
                fmt::format("it would leave less than {} of {} free", amount, job_.disk_name));
  };
  if (disk.f_bavail * disk.f_frsize <= reserve + static_cast<uint64_t>(bytes))
    return refuse(reserve == job_.reserve.max_bytes ? human_size(static_cast<double>(reserve))
                                                    : fmt::format("{}%", job_.reserve.percent));
  // The same share of the inodes stays free.
  const double share = static_cast<double>(reserve) / static_cast<double>(disk.f_blocks * disk.f_frsize);
  if (const auto inodes = static_cast<uint64_t>(share * static_cast<double>(disk.f_files));
      disk.f_favail < inodes)
    return refuse(fmt::format("{} inodes", inodes));
  return {};
}

// Removes the digests up to the block's own from `digests`, and returns whether that one is equal.
static bool take_digest(std::string_view& digests, const BlockDigest& wanted) {
  for (BlockDigest first; !digests.empty(); digests.remove_prefix(sizeof first)) {
    std::memcpy(&first, digests.data(), sizeof first);
    if (first.offset >= wanted.offset) return first == wanted;
  }
  return false;
}

Result<> CopyWriter::write_block(int to, const FileChunk& chunk, FileRange block) {
  TRYV(check_space(block.length()));
  int64_t position = block.begin;
  for (const FileRange run : chunk.data) {
    const FileRange part{std::max(run.begin, block.begin), std::min(run.end, block.end)};
    if (part.length() <= 0) continue;
    if (part.begin > position) TRYV(punch_hole(to, {position, part.begin}));
    TRYV(write_at(to, part.begin, chunk.view(part)));
    position = part.end;
  }
  if (position < block.end) TRYV(punch_hole(to, {position, block.end}));

  // A large backlog would delay the syncs of running services, and displace the source from the page cache.
  unflushed_bytes_ += block.length();
  if (!job_.is_checkpoint || unflushed_bytes_ < kCopyFlushIntervalBytes) return {};
  unflushed_bytes_ = 0;
  if (::sync_file_range(to, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE) != 0) return fail(sys_error(errno, "sync"));
  (void)::posix_fadvise(to, 0, 0, POSIX_FADV_DONTNEED);  // It also starts the next writeback.
  return {};
}

Result<std::string> CopyWriter::write(SparseFile from, int to, int64_t size_bytes, std::string_view digests) {
  if (::ftruncate(to, size_bytes) != 0) return fail(sys_error(errno, "truncate"));
  std::string written;
  if (::ioctl(to, FICLONE, from.fd()) == 0) {
    skip(size_bytes);
    return written;
  }
  TRYV(check_space(std::exchange(unchecked_bytes_, 0)));

  int64_t position = 0;
  unflushed_bytes_ = 0;
  const auto write_chunk = [&](const FileChunk& chunk) -> Result<> {
    if (chunk.offset > position) TRYV(punch_hole(to, {position, chunk.offset}));
    position = chunk.offset + std::ssize(chunk.bytes);
    for (int64_t offset = chunk.offset; offset < position; offset += kCopyBlockBytes) {
      const FileRange block{offset, std::min(offset + kCopyBlockBytes, position)};
      const BlockDigest digest = digest_block(key_, offset, chunk.view(block));
      if (!take_digest(digests, digest)) TRYV(write_block(to, chunk, block));
      if (written.size() < kMaxFileDigestBytes)
        written.append(reinterpret_cast<const char*>(&digest), sizeof digest);
    }
    report_progress(passed_bytes_ + position);
    return {};
  };
  TRYV(from.for_each_chunk({0, size_bytes}, write_chunk));
  if (position < size_bytes) TRYV(punch_hole(to, {position, size_bytes}));
  // The files then share one commit of the journal. sync() reports a failure.
  if (job_.is_checkpoint && unsynced_.size() <= kMaxSinglySyncedCount)
    (void)::sync_file_range(to, 0, 0, SYNC_FILE_RANGE_WRITE);
  skip(size_bytes);
  return written;
}

void CopyWriter::add_unsynced(const std::string& path) {
  if (unsynced_.size() <= kMaxSinglySyncedCount) unsynced_.push_back(path);
}

Result<> CopyWriter::sync(SyncThreads& threads) {
  return unsynced_.size() > kMaxSinglySyncedCount ? tree_.sync() : threads.sync(tree_.root(), unsynced_);
}

// The process ends with its parent, so a failure to print means nothing.
void CopyWriter::report_progress(int64_t bytes) {
  if (bytes - reported_bytes_ < kCopyProgressIntervalBytes) return;
  reported_bytes_ = bytes;
  (void)write_all(STDOUT_FILENO, fmt::format("{}\n", bytes));
}

void CopyWriter::finish_progress() const {
  (void)write_all(STDOUT_FILENO, fmt::format("{}\n", passed_bytes_));
}

}  // namespace panal
