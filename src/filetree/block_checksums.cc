#include "filetree/block_checksums.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <zlib.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <cstdio>
#include <deque>

#include "filetree/extent_diff.h"

namespace panal {
namespace {

static_assert(std::endian::native == std::endian::little, "the stored checksums are little-endian");

constexpr const char* kChecksumsAttribute = "user.panal.crc";
constexpr int64_t kMaxAttributeBlocks = 32;  // This many fit into an inode of XFS.
constexpr int64_t kChecksumBytes = sizeof(uint32_t);
constexpr int64_t kChecksumReadBytes = 256 << 10;
// Scattered ranges are requested this far in advance, so that the disk reads them in parallel.
constexpr size_t kChecksumReadAheadRanges = 256;

int64_t blocks_for(int64_t bytes) {
  return bytes / kChecksumBlockBytes + (bytes % kChecksumBlockBytes > 0 ? 1 : 0);
}

Result<Fd> open_for_checksums(const std::string& path, int flags) {
  Fd file(::open(path.c_str(), flags | O_NOFOLLOW | O_NOATIME | O_CLOEXEC, 0600));
  if (!file) return fail(sys_error(errno, "open", path));
  return file;
}

Result<> for_each_data_range(int fd, const ChangedRange& visit) {
  for (int64_t end = 0;;) {
    const int64_t begin = ::lseek(fd, end, SEEK_DATA);
    if (begin < 0 && errno == ENXIO) return {};
    end = begin < 0 ? -1 : ::lseek(fd, begin, SEEK_HOLE);
    if (end < 0) return fail(sys_error(errno, "lseek"));
    TRYV(visit(begin, end - begin));
  }
}

}  // namespace

uint32_t block_checksum(std::string_view block) {
  // zlib inverts the value before and after. Undoing both maps zeros to 0.
  return ~static_cast<uint32_t>(
      ::crc32(UINT32_MAX, reinterpret_cast<const Bytef*>(block.data()), static_cast<uInt>(block.size())));
}

std::vector<uint32_t> block_checksums(std::string_view bytes) {
  std::vector<uint32_t> checksums;
  for (size_t offset = 0; offset < bytes.size(); offset += kChecksumBlockBytes)
    checksums.push_back(block_checksum(bytes.substr(offset, kChecksumBlockBytes)));
  return checksums;
}

void drop_cached_data(int fd) { (void)::posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); }

std::optional<BlockChecksums> BlockChecksums::open(const std::string& clone_path) {
  struct stat info{};
  if (::lstat(clone_path.c_str(), &info) != 0 || !S_ISREG(info.st_mode)) return std::nullopt;
  BlockChecksums checksums(clone_path, info.st_size);
  const int64_t block_count = blocks_for(info.st_size);
  if (block_count > kMaxAttributeBlocks) {
    auto file = open_for_checksums(clone_path + std::string(kChecksumFileSuffix), O_RDONLY);
    if (!file) return std::nullopt;
    checksums.file_ = std::move(*file);
    return checksums;
  }
  checksums.attribute_.resize(block_count);
  const int64_t size = block_count * kChecksumBytes;
  if (::lgetxattr(clone_path.c_str(), kChecksumsAttribute, checksums.attribute_.data(), size) != size)
    return std::nullopt;
  return checksums;
}

Result<std::vector<uint32_t>> BlockChecksums::read(int64_t first, int64_t count) const {
  std::vector<uint32_t> checksums(count);
  const int64_t stored = std::min(count, blocks_for(file_size_) - first);
  if (stored <= 0) return checksums;
  if (!file_) {
    std::copy_n(attribute_.begin() + first, stored, checksums.begin());
    return checksums;
  }
  if (::pread(file_.get(), checksums.data(), stored * kChecksumBytes, first * kChecksumBytes) < 0)
    return fail(sys_error(errno, "read the checksums of", clone_path_));
  return checksums;
}

Result<std::vector<int64_t>> BlockChecksums::find_damage(int64_t offset, std::string_view bytes) const {
  const int64_t end = offset + std::ssize(bytes);
  const int64_t first = blocks_for(offset);
  const int64_t limit = end == file_size_ ? blocks_for(end) : end / kChecksumBlockBytes;
  TRY(const auto recorded, read(first, std::max<int64_t>(0, limit - first)));
  std::vector<int64_t> damaged;
  for (int64_t index = first; index < limit; ++index) {
    const int64_t begin = index * kChecksumBlockBytes;
    if (block_checksum(bytes.substr(begin - offset, kChecksumBlockBytes)) != recorded[index - first])
      damaged.push_back(begin);
  }
  return damaged;
}

Result<> BlockChecksums::write(int64_t first, const std::vector<uint32_t>& checksums) {
  if (!file_) {
    std::ranges::copy(checksums, attribute_.begin() + first);
    return {};
  }
  const int64_t size = std::ssize(checksums) * kChecksumBytes;
  const ssize_t written = ::pwrite(file_.get(), checksums.data(), size, first * kChecksumBytes);
  if (written == size) return {};
  return fail(sys_error(written < 0 ? errno : ENOSPC, "write the checksums of", clone_path_));
}

Result<> BlockChecksums::write_attribute() const {
  const size_t size = attribute_.size() * kChecksumBytes;
  if (::lsetxattr(clone_path_.c_str(), kChecksumsAttribute, attribute_.data(), size, 0) != 0)
    return fail(sys_error(errno, "write the checksums of", clone_path_));
  return {};
}

Result<> BlockChecksums::replace(int64_t offset, uint32_t checksum) {
  const std::string path = clone_path_ + std::string(file_ ? kChecksumFileSuffix : "");
  TRY(Fd writable, open_for_checksums(path, O_RDWR));
  const int fd = writable.get();
  if (file_) file_ = std::move(writable);
  TRYV(write(offset / kChecksumBlockBytes, {checksum}));
  if (!file_) TRYV(write_attribute());
  if (::fsync(fd) != 0) return fail(sys_error(errno, "fsync", path));
  return {};
}

// Starts with the checksums of an older clone. The caller sets the final size of the file.
Result<> BlockChecksums::inherit(const BlockChecksums& base) {
  if (file_ && base.file_) {
    if (::ioctl(file_.get(), FICLONE, base.file_.get()) == 0) return {};
    return fail(sys_error(errno, "clone the checksums of", base.clone_path_));
  }
  TRY(const auto checksums, base.read(0, blocks_for(std::min(file_size_, base.file_size_))));
  return write(0, checksums);
}

// Reads the blocks that the range touches, and stores their checksums.
Result<> BlockChecksums::compute(int clone, int64_t offset, int64_t length) {
  const int64_t end = std::min(file_size_, blocks_for(offset + length) * kChecksumBlockBytes);
  std::string bytes;
  for (offset -= offset % kChecksumBlockBytes; offset < end; offset += std::ssize(bytes)) {
    bytes.resize(std::min(kChecksumReadBytes, end - offset));
    const ssize_t count = ::pread(clone, bytes.data(), bytes.size(), offset);
    if (count != std::ssize(bytes)) return fail(sys_error(count < 0 ? errno : EIO, "read", clone_path_));
    TRYV(write(offset / kChecksumBlockBytes, block_checksums(bytes)));
  }
  return {};
}

Result<> BlockChecksums::compute_changes(int clone, const std::string& base_path) {
  std::deque<std::pair<int64_t, int64_t>> queued;
  const auto compute_oldest = [&] {
    const auto [offset, length] = queued.front();
    queued.pop_front();
    return compute(clone, offset, length);
  };
  const auto enqueue = [&](int64_t offset, int64_t length) {
    (void)::posix_fadvise(clone, offset, std::min(length, kChecksumReadBytes), POSIX_FADV_WILLNEED);
    queued.emplace_back(offset, length);
    return queued.size() > kChecksumReadAheadRanges ? compute_oldest() : Result<>{};
  };
  if (const auto base = base_path.empty() ? std::nullopt : open(base_path)) {
    TRYV(inherit(*base));
    TRY(const Fd base_clone, open_for_checksums(base_path, O_RDONLY));
    TRYV(for_each_changed_range(base_clone.get(), clone, enqueue));
    // The shorter file's last block has another length in the longer one, even if both share it.
    const int64_t common_size = std::min(file_size_, base->file_size_);
    if (file_size_ != base->file_size_ && common_size % kChecksumBlockBytes != 0)
      TRYV(enqueue(common_size - 1, 1));
  } else {
    TRYV(for_each_data_range(clone, enqueue));
  }
  while (!queued.empty()) TRYV(compute_oldest());
  return {};
}

Result<> BlockChecksums::record(const std::string& clone_path, const std::string& base_path,
                                Durability durability) {
  TRY(const Fd clone, open_for_checksums(clone_path, O_RDONLY));
  BlockChecksums checksums(clone_path, ::lseek(clone.get(), 0, SEEK_END));
  const int64_t block_count = blocks_for(checksums.file_size_);
  if (block_count <= kMaxAttributeBlocks) {
    checksums.attribute_.resize(block_count);
    TRYV(checksums.compute_changes(clone.get(), base_path));
    return checksums.write_attribute();
  }
  // A file that is incomplete would report damage, so it gets its name last.
  const std::string path = clone_path + std::string(kChecksumFileSuffix);
  const std::string partial_path = path + ".partial";
  TRY(checksums.file_, open_for_checksums(partial_path, O_RDWR | O_CREAT | O_TRUNC));
  TRYV(checksums.compute_changes(clone.get(), base_path));
  if (::ftruncate(checksums.file_.get(), block_count * kChecksumBytes) != 0 ||
      (durability == Durability::kSync && ::fsync(checksums.file_.get()) != 0) ||
      ::rename(partial_path.c_str(), path.c_str()) != 0)
    return fail(sys_error(errno, "write", path));
  return {};
}

}  // namespace panal
