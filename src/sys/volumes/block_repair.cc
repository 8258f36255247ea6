#include "sys/volumes/block_repair.h"

#include <fcntl.h>
#include <sys/xattr.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "filetree/block_checksums.h"
#include "filetree/extent_diff.h"
#include "sys/volumes/volume_files.h"

namespace panal {
namespace {

constexpr size_t kMaxFilesPerRepair = 64;  // Each takes three descriptors.
constexpr const char* kCapabilityAttribute = "security.capability";

Result<Fd> open_for_repair(const std::string& path, int flags) {
  Fd file(::open(path.c_str(), flags | O_NOFOLLOW | O_NONBLOCK | O_NOATIME | O_CLOEXEC));
  if (!file) return fail(sys_error(errno, "open", path));
  return file;
}

// Whatever is past the end of the file reads as zeros.
Result<std::string> read_block(const Fd& file, int64_t offset, int64_t length) {
  std::string bytes(length, '\0');
  if (::pread(file.get(), bytes.data(), bytes.size(), offset) < 0) return fail(sys_error(errno, "read"));
  return bytes;
}

Result<> write_block(const Fd& file, int64_t offset, const std::string& bytes) {
  const ssize_t count = ::pwrite(file.get(), bytes.data(), bytes.size(), offset);
  if (count != std::ssize(bytes)) return fail(sys_error(count < 0 ? errno : ENOSPC, "write"));
  return {};
}

// A write changes the mtime and removes the file's capabilities, so both are restored.
Result<> write_block_unnoticed(const Fd& file, int64_t offset, const std::string& bytes) {
  struct stat info{};
  if (::fstat(file.get(), &info) != 0) return fail(sys_error(errno, "stat"));
  std::array<char, 64> capability{};
  const ssize_t size = ::fgetxattr(file.get(), kCapabilityAttribute, capability.data(), capability.size());
  TRYV(write_block(file, offset, bytes));
  if (size > 0 && ::fsetxattr(file.get(), kCapabilityAttribute, capability.data(), size, 0) != 0)
    return fail(sys_error(errno, "setxattr", kCapabilityAttribute));
  if (::futimens(file.get(), std::array{info.st_atim, info.st_mtim}.data()) != 0)
    return fail(sys_error(errno, "set the times of a file"));
  return {};
}

}  // namespace

Result<std::vector<BlockRepair>> BlockRepair::prepare(const SnapshotStore& store, const std::string& data_dir,
                                                      const std::string& repairs_dir) {
  std::vector<std::string> inodes = list_dir_or_empty(repairs_dir);
  // A sandboxed process has written the directory, so it could lead anywhere.
  std::erase_if(inodes,
                [](const std::string& name) { return name.find_first_not_of("0123456789") != name.npos; });
  inodes.resize(std::min(inodes.size(), kMaxFilesPerRepair));
  std::vector<BlockRepair> repairs;
  if (inodes.empty()) return repairs;
  TRYV(open_for_repair(repairs_dir, O_RDONLY | O_DIRECTORY));
  const std::vector<std::string> generations = list_dir_or_empty(store.clones_dir());
  for (const std::string& inode : inodes) {
    TRY(Fd recovered, open_for_repair(repairs_dir + "/" + inode, O_RDONLY));
    repairs.push_back(BlockRepair(repairs_dir + "/" + inode, std::move(recovered)));
    for (const std::string& generation : generations)
      TRYV(repairs.back().add_clone(store.clones_dir() + "/" + generation + "/" + inode));
  }
  // The live files are found by their inodes, because they may have been renamed since the snapshot.
  TRYV(scan_directory(data_dir, [&](FileEntry& entry, int dir, const std::string& name) -> Result<> {
    const auto found = std::ranges::find(inodes, std::to_string(entry.inode));
    if (!entry.is_regular() || found == inodes.end()) return {};
    BlockRepair& repair = repairs[found - inodes.begin()];
    if (repair.damaged_.empty() || repair.live_) return {};
    TRY(repair.live_, open_scanned_file(entry, dir, name, O_RDWR));
    TRY(repair.live_clone_, store.create_manifest());
    // This leaves little for the clone during the pause, which also reports any failure.
    (void)update_clone(repair.live_.get(), repair.live_clone_.get());
    return {};
  }));
  return repairs;
}

// Notes the damaged blocks of a clone that the recovered ones can repair. The clone need not exist.
Result<> BlockRepair::add_clone(const std::string& clone_path) {
  const auto checksums = BlockChecksums::open(clone_path);
  if (!checksums) return {};
  TRY(const Fd clone, open_for_repair(clone_path, O_RDONLY));
  drop_cached_data(clone.get());
  for (int64_t offset = 0;; offset += kChecksumBlockBytes) {
    offset = ::lseek(recovered_.get(), offset, SEEK_DATA);
    if (offset < 0 && errno != ENXIO) return fail(sys_error(errno, "lseek", path_));
    if (offset < 0 || offset >= checksums->file_size()) return {};
    offset -= offset % kChecksumBlockBytes;
    const int64_t length = std::min(kChecksumBlockBytes, checksums->file_size() - offset);
    TRY(const std::string present, read_block(clone, offset, length));
    TRY(const std::string recovered, read_block(recovered_, offset, length));
    TRY(const auto recorded, checksums->read(offset / kChecksumBlockBytes, 1));
    if (block_checksum(present) != recorded[0] &&
        (block_checksum(recovered) == recorded[0] || recovered == present))
      damaged_[clone_path].push_back({offset, length});
  }
}

// Returns the damaged blocks that are still part of the live file. Its content does not show that, because
// the page cache may hold the data from before the damage.
Result<std::vector<BlockRepair::Block>> BlockRepair::find_shared_blocks() {
  // Unlike a listing of the live file's extents, a clone waits for writes in progress.
  TRYV(update_clone(live_.get(), live_clone_.get()));
  const int64_t size = ::lseek(live_clone_.get(), 0, SEEK_END);
  std::vector<Block> shared;
  for (const auto& [clone_path, blocks] : damaged_) {
    TRY(const Fd clone, open_for_repair(clone_path, O_RDONLY));
    auto next = blocks.begin();
    const auto skip_range = [&](int64_t offset, int64_t length) -> Result<> {
      for (; next != blocks.end() && next->offset < offset + length; ++next)
        if (next->offset + next->length <= offset) shared.push_back(*next);
      return {};
    };
    TRYV(for_each_changed_range(clone.get(), live_clone_.get(), skip_range));
    TRYV(skip_range(size, 1));
  }
  std::ranges::sort(shared, {}, &Block::offset);
  shared.erase(std::ranges::unique(shared, {}, &Block::offset).begin(), shared.end());
  return shared;
}

Result<bool> BlockRepair::repair_live_file(const std::function<bool()>& is_frozen) {
  if (!live_) return true;
  const auto shared = find_shared_blocks();
  // A writer that has been thawed can make the clone fail.
  if (!is_frozen()) return false;
  TRYV(shared);
  for (const Block& block : *shared) {
    TRY(const std::string bytes, read_block(recovered_, block.offset, block.length));
    if (!is_frozen()) return false;
    TRYV(write_block_unnoticed(live_, block.offset, bytes));
  }
  return true;
}

Result<> BlockRepair::finish() {
  if (live_ && ::fsync(live_.get()) != 0) return fail(sys_error(errno, "fsync a repaired file"));
  for (const auto& [clone_path, blocks] : damaged_) {
    TRY(const Fd clone, open_for_repair(clone_path, O_RDWR));
    auto checksums = BlockChecksums::open(clone_path);
    if (!checksums) return fail(Code::kInternal, "failed to open the checksums of " + clone_path);
    for (const Block& block : blocks) {
      TRY(const std::string present, read_block(clone, block.offset, block.length));
      TRY(const std::string recovered, read_block(recovered_, block.offset, block.length));
      TRYV(recovered == present ? checksums->replace(block.offset, block_checksum(recovered))
                                : write_block(clone, block.offset, recovered));
    }
    if (::fsync(clone.get()) != 0) return fail(sys_error(errno, "fsync", clone_path));
  }
  return remove_tree(path_);
}

}  // namespace panal
