// Creates or updates the copy of a directory or a file, for a backup or a checkpoint. The sandbox has only
// the source, read-only, and the copy's directory.
//
// A record of the copied files exists only while it is true: it is removed before the first change, and
// written after the last. A checkpoint is synced at both points. A copy without a record is replaced.
#include <fcntl.h>
#include <fmt/core.h>
#include <linux/openat2.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/random.h>

#include <map>
#include <set>

#include "base/in_root.h"
#include "base/json.h"
#include "filetree/tree_scanner.h"
#include "unpack/commands.h"
#include "unpack/paths.h"
#include "unpack/sandbox.h"
#include "unpack/tree_walk.h"
#include "unpack/volume/copy_record.h"
#include "unpack/volume/copy_writer.h"
#include "unpack/volume/space_guard.h"

namespace panal {
namespace {

// The name of the source in /source, and of its copy in /copy. All paths of entries begin with it.
const std::string kCopiedName = kLocalCopyData + 1;
const std::string kCopyRecordName = kCopiedName + kLocalCopyRecordSuffix;
constexpr size_t kMaxCopyRecordBytes = 384 << 20;
// A record of this size takes no more digests, which leaves the rest for names.
constexpr size_t kMaxRecordedDigestBytes = 128 << 20;

bool is_updated_in_place(const FileEntry& entry) { return entry.is_regular() || entry.is_directory(); }

class LocalCopier {
 public:
  LocalCopier(const LocalCopyJob& job, ConfinedTree& tree, const CopyRecord& earlier, std::string_view epoch)
      : job_(job),
        tree_(tree),
        writer_(job, tree, earlier.key, /*is_new=*/earlier.files.empty()),
        unvisited_(earlier.files),
        has_valid_ctimes_(earlier.epoch == epoch),
        record_(epoch, earlier.key) {}

  Result<> remove(const std::string& path);
  Result<> visit(FileEntry& entry, const struct stat& info, int dir, const std::string& name);
  Result<> finish(SyncThreads& threads);

 private:
  struct FirstLink {
    std::string path;
    bool is_new = false;  // Its copy has another inode than after the earlier run.
  };

  Result<const CopiedFile*> advance_to(const std::string& path);
  Result<> begin_change();
  Result<> begin_change_of_name(const std::string& path);
  Result<> link(const FirstLink& first, const std::string& path, const CopiedFile* earlier);
  Result<std::optional<std::string>> copy_entry(FileEntry& entry, int dir, const std::string& name,
                                                const CopiedFile* earlier);
  Result<> prepare_source(const FileEntry& entry, int fd) const;
  bool is_settled(const FileEntry& entry) const { return entry.ctime.seconds < job_.settled_before_seconds; }

  const LocalCopyJob& job_;
  ConfinedTree& tree_;
  CopyWriter writer_;
  std::span<const CopiedFile> unvisited_;  // of the earlier run
  bool has_valid_ctimes_;
  bool has_changed_ = false;
  CopyRecordWriter record_;
  std::map<std::pair<dev_t, ino_t>, FirstLink> first_links_;
  std::vector<FileEntry> directories_;
  std::set<std::string> changed_directories_;
};

Result<> LocalCopier::begin_change() {
  if (std::exchange(has_changed_, true)) return {};
  TRYV(tree_.remove(kCopyRecordName));
  if (job_.is_checkpoint && ::fsync(tree_.root()) != 0) return fail(sys_error(errno, "sync", job_.dir));
  return {};
}

Result<> LocalCopier::begin_change_of_name(const std::string& path) {
  TRYV(begin_change());
  changed_directories_.insert(parent_dir(path));
  return {};
}

Result<> LocalCopier::remove(const std::string& path) {
  TRYV(begin_change_of_name(path));
  // These two errors mean that its directory has been removed or replaced.
  const Result<> removed = tree_.remove(path);
  if (!removed && removed.error().code != Code::kNotFound && removed.error().code != Code::kInvalid)
    return removed;
  return {};
}

// Removes the entries that the scan has passed without finding them. Returns the record of the path, or null.
Result<const CopiedFile*> LocalCopier::advance_to(const std::string& path) {
  while (!unvisited_.empty()) {
    const CopiedFile& next = unvisited_.front();
    if (next.path != path && path_precedes(path, next.path)) break;
    unvisited_ = unvisited_.subspan(1);
    if (next.path == path) return &next;
    TRYV(remove(std::string(next.path)));
  }
  return nullptr;
}

Result<> LocalCopier::link(const FirstLink& first, const std::string& path, const CopiedFile* earlier) {
  record_.add({.path = path, .first_link = first.path});
  if (earlier && earlier->first_link == first.path && !first.is_new) return {};
  TRYV(begin_change_of_name(path));
  return tree_.link(first.path, path);
}

// A write through a memory map sets the ctime only if the page is clean.
Result<> LocalCopier::prepare_source(const FileEntry& entry, int fd) const {
  constexpr unsigned kStart = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE;
  // A backup has synced the file system, so a failure could only hide its warning about changed files.
  if (!job_.is_checkpoint)
    (void)::sync_file_range(fd, 0, 0, kStart);
  else if (is_settled(entry) && ::sync_file_range(fd, 0, 0, kStart | SYNC_FILE_RANGE_WAIT_AFTER) != 0)
    return fail(sys_error(errno, "sync", entry.path));
  return {};
}

// Returns the digests of the entry's data, or nullopt if it has vanished. `earlier` is null unless the copy
// is of the same inode.
Result<std::optional<std::string>> LocalCopier::copy_entry(FileEntry& entry, int dir, const std::string& name,
                                                           const CopiedFile* earlier) {
  TRYV(writer_.check_space(kFileOverheadBytes));
  TRYV(earlier && is_updated_in_place(entry) ? begin_change() : begin_change_of_name(entry.path));
  const auto details = read_entry_details(entry, dir, name);
  if (!details && details.error().code != Code::kNotFound) return fail(details.error());
  std::string digests;
  // The scan continues in a directory that has been renamed.
  if (entry.is_directory()) {
    TRYV(tree_.make_directory(entry.path));
    changed_directories_.insert(entry.path);
  } else if (!details) {
    return std::nullopt;
  } else if (entry.is_regular()) {
    struct stat info{};
    info.st_mode = entry.mode;
    TRY(Fd source, open_entry(dir, name, info));
    if (!source) return std::nullopt;
    TRYV(prepare_source(entry, source.get()));
    TRY(const Fd file, earlier ? tree_.open_file(entry.path, O_RDWR) : tree_.create_file(entry.path));
    TRY(digests, writer_.write(SparseFile(std::move(source)), file.get(), entry.size,
                               earlier ? earlier->digests : ""));
    writer_.add_unsynced(entry.path);
  } else {
    TRYV(tree_.create_special(entry));
  }
  TRYV(tree_.set_metadata(entry));
  if (job_.is_checkpoint) TRYV(tree_.copy_selinux_label(dir, name, entry.path));
  return digests;
}

Result<> LocalCopier::visit(FileEntry& entry, const struct stat& info, int dir, const std::string& name) {
  if (record_.size_bytes() > kMaxCopyRecordBytes) return fail(Code::kTooLarge, "it has too many files");
  TRY(const CopiedFile* earlier, advance_to(entry.path));
  const bool has_links = info.st_nlink > 1 && !entry.is_directory();
  const std::pair identity(info.st_dev, info.st_ino);
  if (const auto first = first_links_.find(identity); has_links && first != first_links_.end()) {
    writer_.skip(entry.size);
    return link(first->second, entry.path, earlier);
  }

  // The record of a later hard link has no type, so nothing is written through that name.
  if (earlier && (earlier->inode != entry.inode || earlier->type != entry.type())) earlier = nullptr;
  const bool is_current = earlier && has_valid_ctimes_ && earlier->ctime == entry.ctime;
  std::optional<std::string> digests;
  if (is_current) {
    writer_.skip(entry.size);
  } else {
    TRY(digests, copy_entry(entry, dir, name, earlier));
    if (!digests) return remove(entry.path);
  }

  CopiedFile file{.path = entry.path, .inode = entry.inode, .type = entry.type()};
  if (is_current || is_settled(entry)) file.ctime = entry.ctime;
  if (record_.size_bytes() < kMaxRecordedDigestBytes) file.digests = is_current ? earlier->digests : *digests;
  record_.add(file);
  if (has_links)
    first_links_[identity] = {entry.path, !is_current && !(earlier && is_updated_in_place(entry))};
  if (entry.is_directory())
    directories_.push_back({.path = entry.path, .atime = entry.atime, .mtime = entry.mtime});
  return {};
}

Result<> LocalCopier::finish(SyncThreads& threads) {
  for (const CopiedFile& file : unvisited_) TRYV(remove(std::string(file.path)));
  writer_.finish_progress();
  if (!has_changed_) return {};

  for (const FileEntry& directory : directories_) {
    if (!changed_directories_.contains(directory.path)) continue;
    TRYV(tree_.set_times(directory));
    writer_.add_unsynced(directory.path);
  }
  writer_.add_unsynced(".");
  if (job_.is_checkpoint) TRYV(writer_.sync(threads));
  // The record needs no sync, because it has a checksum.
  const std::string text = record_.finish();
  TRYV(writer_.check_space(std::ssize(text)));
  TRY(const Fd file, tree_.create_file(kCopyRecordName));
  return write_all(file.get(), text);
}

// A container may replace a part of either path at any moment. Returns the source's device.
Result<dev_t> enter_local_copy_sandbox(const LocalCopyJob& job, SyncThreads& threads) {
  if (!job.is_checkpoint) TRYV(make_dirs(job.dir));
  const Fd source = open_resolved(AT_FDCWD, job.source, O_PATH | O_CLOEXEC, RESOLVE_NO_SYMLINKS);
  if (!source) return fail(sys_error(errno, "open", job.source));
  const Fd copy = open_resolved(AT_FDCWD, job.dir, O_PATH | O_DIRECTORY | O_CLOEXEC,
                                job.is_checkpoint ? RESOLVE_NO_SYMLINKS : 0);
  if (!copy) return fail(sys_error(errno, "open", job.dir));
  const std::string mount_point = "/source/" + kCopiedName;
  TRYV(enter_sandbox({.binds = {{job.source, mount_point, true}, {job.dir, "/copy", false}}},
                     XattrAccess::kTrusted, [&threads] { threads.start(); }));

  struct stat wanted{}, mounted{};
  const auto is_mounted = [&](const Fd& file, const std::string& path) {
    return ::fstat(file.get(), &wanted) == 0 && ::stat(path.c_str(), &mounted) == 0 &&
           mounted.st_dev == wanted.st_dev && mounted.st_ino == wanted.st_ino;
  };
  if (!is_mounted(copy, "/copy")) return fail(Code::kConflict, job.dir + " was replaced during the copy");
  if (!is_mounted(source, mount_point))
    return fail(Code::kConflict, job.source + " was replaced during the copy");
  if (!S_ISDIR(mounted.st_mode) && !S_ISREG(mounted.st_mode))
    return fail(Code::kConflict, job.source + " is neither a directory nor a regular file");
  return mounted.st_dev;
}

Result<> end_with_parent() {
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) return fail(sys_error(errno, "prctl"));
  // It may have ended already. A pipe without a reader reports an error, whichever events are requested.
  if (pollfd output{STDOUT_FILENO, 0, 0}; ::poll(&output, 1, 0) > 0)
    return fail(Code::kCancelled, "the parent process has ended");
  return {};
}

// Returns an empty string unless there is a record, and a copy beside it.
std::string read_copy_record(ConfinedTree& tree) {
  const Result<Fd> file = tree.open_file(kCopyRecordName, O_RDONLY);
  if (!file || !exists("/copy/" + kCopiedName)) return {};
  return read_all(file->get(), 2 * kMaxCopyRecordBytes).value_or("");
}

}  // namespace

Result<> update_local_copy(const std::string& job_json) {
  TRY(const auto job, decode_json<LocalCopyJob>(job_json));
  // After a power cut, a source may have lost data and kept its ctime.
  TRY(const std::string boot_id, read_file("/proc/sys/kernel/random/boot_id"));
  SyncThreads threads;
  TRY(const dev_t device, enter_local_copy_sandbox(job, threads));
  TRYV(end_with_parent());
  TRY(const ConfinedTree source, ConfinedTree::open("/source"));
  TRY(ConfinedTree copy, ConfinedTree::open("/copy"));
  // A killed run may still be inside a write.
  if (::flock(copy.root(), LOCK_EX) != 0) return fail(sys_error(errno, "lock", job.dir));

  const std::string text = read_copy_record(copy), epoch = fmt::format("{}{}", boot_id, device);
  std::string new_key(kCopyBlockBytes, '\0');
  if (::getrandom(new_key.data(), new_key.size(), 0) != std::ssize(new_key))
    return fail(sys_error(errno, "getrandom"));
  const CopyRecord earlier =
      CopyRecord::parse(text).value_or(CopyRecord{.epoch = {}, .key = new_key, .files = {}});
  LocalCopier copier(job, copy, earlier, epoch);
  if (earlier.files.empty()) TRYV(copier.remove(kCopiedName));

  ScanOptions options{.includes_sockets = job.is_checkpoint, .skips_other_devices = job.is_checkpoint};
  for (const std::string& path : job.excluded) options.excluded.insert(kCopiedName + "/" + path);
  TRYV(scan_entry(source.root(), kCopiedName, options, std::bind_front(&LocalCopier::visit, &copier)));
  return copier.finish(threads);
}

}  // namespace panal
