// Creates or updates the temporary copy from which a backup uploads a busy directory or file. The sandbox has
// only the source, read-only, and the copy. Nothing is synced, because no copy is used after a crash.
#include <fcntl.h>
#include <fmt/core.h>
#include <linux/fs.h>
#include <linux/openat2.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/statvfs.h>

#include <map>

#include "base/in_root.h"
#include "base/json.h"
#include "base/text.h"
#include "filetree/tree_scanner.h"
#include "io/backup_host.h"
#include "unpack/commands.h"
#include "unpack/sandbox.h"
#include "unpack/tree_walk.h"
#include "unpack/volume/confined_tree.h"
#include "unpack/volume/space_guard.h"
#include "unpack/volume/sparse_file.h"

namespace panal {
namespace {

constexpr const char* kCopiedFilesPath = "/copy/files";
constexpr size_t kMaxCopiedFilesBytes = 256 << 20;
// A copy leaves one of this many blocks and inodes of its file system free.
constexpr uint64_t kFreeShareDivisor = 10;

// The source of one name in the copy.
struct CopiedFile {
  std::string identity;  // the device, inode and type
  std::string ctime;     // empty if the file may have changed since without getting another one
};
using CopiedFiles = std::map<std::string, CopiedFile>;  // by path

Result<CopiedFiles> read_copied_files() {
  CopiedFiles files;
  if (!exists(kCopiedFilesPath)) return files;
  TRY(const std::string text, read_file(kCopiedFilesPath, kMaxCopiedFilesBytes));
  const std::vector<std::string> parts = split(text, '\0');
  for (size_t i = 0; i + 2 < parts.size(); i += 3) files[parts[i]] = {parts[i + 1], parts[i + 2]};
  return files;
}

class LocalCopier {
 public:
  LocalCopier(const LocalCopyJob& job, ConfinedTree tree, CopiedFiles earlier)
      : job_(job),
        tree_(std::move(tree)),
        unvisited_(std::move(earlier)),
        unchecked_bytes_(unvisited_.empty() ? job.allocated_bytes : 0) {}

  Result<> visit(FileEntry& entry, int dir, const std::string& name);
  Result<> finish();

 private:
  Result<bool> copy_entry(FileEntry& entry, int dir, const std::string& name, bool has_copy);
  Result<> copy_data(SparseFile from, int to, int64_t size_bytes);
  Result<> check_may_write(int64_t bytes) const;

  const LocalCopyJob& job_;
  ConfinedTree tree_;
  CopiedFiles unvisited_;    // of the earlier run
  int64_t unchecked_bytes_;  // what a new copy needs unless it has reflinks
  std::string copied_files_;
  std::map<std::string, std::string> first_links_;  // paths by identity
  std::vector<FileEntry> directories_;
};

Result<> LocalCopier::check_may_write(int64_t bytes) const {
  // A pipe without a reader reports an error, whichever events are requested.
  if (pollfd output{1, 0, 0}; ::poll(&output, 1, 0) > 0)
    return fail(Code::kCancelled, "the daemon has ended");
  struct statvfs disk{};
  if (::fstatvfs(tree_.root(), &disk) != 0) return fail(sys_error(errno, "statvfs"));
  if (disk.f_bavail <= disk.f_blocks / kFreeShareDivisor + static_cast<uint64_t>(bytes) / disk.f_frsize ||
      disk.f_favail < disk.f_files / kFreeShareDivisor)
    return fail(Code::kInternal, "it would leave less than 10% of the data root's disk free");
  return {};
}

// Writes only the chunks that differ, because reading is much faster.
Result<> LocalCopier::copy_data(SparseFile from, int to, int64_t size_bytes) {
  if (::ftruncate(to, size_bytes) != 0) return fail(sys_error(errno, "truncate"));
  if (::ioctl(to, FICLONE, from.fd()) == 0) return {};
  TRYV(check_may_write(std::exchange(unchecked_bytes_, 0)));
  // With clean pages, a write through a memory map sets the ctime. A failure could only hide a warning.
  (void)::sync_file_range(from.fd(), 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE);

  int64_t position = 0;
  std::string copied;
  const auto copy_chunk = [&](const FileChunk& chunk) -> Result<> {
    if (chunk.offset > position) TRYV(punch_hole(to, {position, chunk.offset}));
    position = chunk.offset + std::ssize(chunk.bytes);
    copied.resize(chunk.bytes.size());
    TRYV(read_exactly(to, chunk.offset, copied));
    if (copied == chunk.bytes) return {};
    TRYV(check_may_write(std::ssize(chunk.bytes)));
    return write_at(to, chunk.offset, chunk.bytes);
  };
  TRYV(from.for_each_chunk({0, size_bytes}, copy_chunk));
  return position < size_bytes ? punch_hole(to, {position, size_bytes}) : Result<>{};
}

// Returns false, and changes nothing, if the entry has vanished.
Result<bool> LocalCopier::copy_entry(FileEntry& entry, int dir, const std::string& name, bool has_copy) {
  TRYV(check_may_write(kFileOverheadBytes));
  const auto details = read_entry_details(entry, dir, name);
  if (!details && details.error().code != Code::kNotFound) return fail(details.error());
  // The scan continues in a directory that has been renamed.
  if (entry.is_directory()) {
    TRYV(tree_.make_directory(entry.path));
  } else if (!details) {
    return false;
  } else if (entry.is_regular()) {
    struct stat info{};
    info.st_mode = entry.mode;
    TRY(Fd source, open_entry(dir, name, info));
    if (!source) return false;
    TRY(const Fd file, has_copy ? tree_.open_file(entry.path, O_RDWR) : tree_.create_file(entry.path));
    TRYV(copy_data(SparseFile(std::move(source)), file.get(), entry.size));
  } else {
    TRYV(tree_.create_special(entry));
    return true;
  }
  TRYV(tree_.set_metadata(entry));
  return true;
}

Result<> LocalCopier::visit(FileEntry& entry, int dir, const std::string& name) {
  // A file that is a mount point has a device of its own.
  struct stat info{};
  if (!entry.is_directory() && ::fstatat(dir, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
    return errno == ENOENT ? Result<>{} : fail(sys_error(errno, "stat", entry.path));
  CopiedFile file{fmt::format("{}:{}:{}", info.st_dev, entry.inode, entry.type()),
                  fmt::format("{}.{}", entry.ctime.seconds, entry.ctime.nanoseconds)};
  const auto earlier = unvisited_.find(entry.path);
  const bool has_copy = earlier != unvisited_.end() && earlier->second.identity == file.identity;

  if (const auto first = first_links_.find(file.identity); first != first_links_.end()) {
    TRYV(tree_.link(first->second, entry.path));
    file = {};  // The next run must not write through this name.
  } else if (!has_copy || earlier->second.ctime != file.ctime) {
    TRY(const bool still_exists, copy_entry(entry, dir, name, has_copy));
    if (!still_exists) return {};
  }

  if (info.st_nlink > 1) first_links_.emplace(file.identity, entry.path);
  if (entry.is_directory())
    directories_.push_back({.path = entry.path, .atime = entry.atime, .mtime = entry.mtime});
  if (entry.ctime.seconds >= job_.settled_before_seconds) file.ctime.clear();
  copied_files_ += entry.path + '\0' + file.identity + '\0' + file.ctime + '\0';
  unvisited_.erase(entry.path);
  if (copied_files_.size() > kMaxCopiedFilesBytes) return fail(Code::kTooLarge, "it has too many files");
  return {};
}

Result<> LocalCopier::finish() {
  for (const auto& [path, file] : unvisited_) {
    // These two errors mean that its directory has been removed or replaced.
    auto removed = tree_.remove(path);
    if (!removed && removed.error().code != Code::kNotFound && removed.error().code != Code::kInvalid)
      return removed;
  }
  for (const FileEntry& directory : directories_) TRYV(tree_.set_times(directory));
  TRYV(check_may_write(std::ssize(copied_files_)));
  return write_file(kCopiedFilesPath, copied_files_);
}

// Returns whether the source is a directory. A container may replace a part of its path at any moment.
Result<bool> enter_local_copy_sandbox(const LocalCopyJob& job) {
  const std::string mount_point = std::string("/source") + kLocalCopyData;
  const Fd source = open_resolved(AT_FDCWD, job.source, O_PATH | O_CLOEXEC, RESOLVE_NO_SYMLINKS);
  struct stat wanted{}, mounted{};
  if (!source || ::fstat(source.get(), &wanted) != 0) return fail(sys_error(errno, "open", job.source));
  TRYV(enter_sandbox({.binds = {{job.source, mount_point, true}, {job.dir, "/copy", false}}},
                     XattrAccess::kTrusted));
  if (::stat(mount_point.c_str(), &mounted) != 0 || mounted.st_dev != wanted.st_dev ||
      mounted.st_ino != wanted.st_ino || !(S_ISDIR(mounted.st_mode) || S_ISREG(mounted.st_mode)))
    return fail(Code::kConflict, job.source + " was replaced during the backup");
  return S_ISDIR(mounted.st_mode);
}

}  // namespace

Result<> update_local_copy(const std::string& job_json) {
  TRY(const auto job, decode_json<LocalCopyJob>(job_json));
  TRYV(make_dirs(job.dir));
  TRY(const bool is_directory, enter_local_copy_sandbox(job));
  // A single file is the only entry of its directory in the sandbox.
  const std::string root = is_directory ? kLocalCopyData : "";
  if (!exists("/copy" + root)) TRYV(make_dirs("/copy" + root));
  TRY(const ConfinedTree source, ConfinedTree::open("/source" + root));
  TRY(ConfinedTree copy, ConfinedTree::open("/copy" + root));
  TRY(CopiedFiles earlier, read_copied_files());
  LocalCopier copier(job, std::move(copy), std::move(earlier));
  TRYV(scan_tree(source.root(), std::bind_front(&LocalCopier::visit, &copier)));
  return copier.finish();
}

}  // namespace panal
