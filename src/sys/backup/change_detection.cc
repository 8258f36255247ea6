#include "sys/backup/change_detection.h"

#include <fcntl.h>
#include <fts.h>
#include <linux/magic.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <array>
#include <set>
#include <thread>

#include "base/in_root.h"
#include "filetree/manifest.h"
#include "sys/backup/tree_search.h"

namespace panal {

// ---- Live directories

static constexpr Duration kCoarsestFileTime = 2s;

static WallTime change_time(const struct stat& info) {
  constexpr int64_t kMaxSeconds = INT64_MAX / 1'000'000'000 - 1;
  return WallTime(std::chrono::seconds(std::clamp<int64_t>(info.st_ctim.tv_sec, 0, kMaxSeconds)) +
                  Duration(info.st_ctim.tv_nsec));
}

// Setting the atime to its own value changes nothing but the ctime.
static bool advance_ctime(const FTSENT& entry) {
  const Fd file = open_resolved(AT_FDCWD, entry.fts_path, O_PATH, RESOLVE_NO_SYMLINKS);
  if (!file) return errno == ENOENT;
  const std::array<timespec, 2> times = {entry.fts_statp->st_atim, timespec{0, UTIME_OMIT}};
  struct stat after{};
  return ::utimensat(file.get(), "", times.data(), AT_EMPTY_PATH) == 0 && ::fstat(file.get(), &after) == 0 &&
         change_time(after) != change_time(*entry.fts_statp);
}

// A file that changed during a pass may have been written again, after restic had read it, without getting
// another ctime.
static bool reveal_later_writes(const FTSENT& entry, EarlierPass earlier, WallTime ended_by) {
  const WallTime changed = change_time(*entry.fts_statp);
  if (changed < earlier.started - kFileClockLag)
    return entry.fts_statp->st_ctim.tv_nsec != 0 || changed < earlier.started - kCoarsestFileTime;
  return !earlier.was_disturbed || changed > ended_by || advance_ctime(entry);
}

static bool writes_pages_back(const Fd& dir) {
  struct statfs info{};
  return ::fstatfs(dir.get(), &info) == 0 && info.f_type != TMPFS_MAGIC && info.f_type != RAMFS_MAGIC;
}

// A server sets the times of a share by its own clock.
static bool has_exact_file_times(const FTSENT& entry) {
  constexpr auto kInexact = std::to_array<uint32_t>(
      {TMPFS_MAGIC, RAMFS_MAGIC, NFS_SUPER_MAGIC, CIFS_SUPER_MAGIC, SMB2_SUPER_MAGIC, CEPH_SUPER_MAGIC,
       V9FS_MAGIC, FUSE_SUPER_MAGIC, MSDOS_SUPER_MAGIC, EXFAT_SUPER_MAGIC});
  struct statfs info{};
  return entry.fts_statp->st_ctim.tv_nsec != 0 && ::statfs(entry.fts_path, &info) == 0 &&
         std::ranges::count(kInexact, static_cast<uint32_t>(info.f_type)) == 0;
}

// The descriptor is invalid if the entry has become something else, such as a device.
static Fd open_for_sync(const FTSENT& entry) {
  if (entry.fts_info == FTS_D)
    return open_resolved(AT_FDCWD, entry.fts_path, O_RDONLY | O_DIRECTORY, RESOLVE_NO_SYMLINKS);
  const std::string path = entry.fts_path;
  const size_t name = path.rfind('/') + 1;
  const Fd dir = open_resolved(AT_FDCWD, path.substr(0, name), O_PATH, RESOLVE_NO_SYMLINKS);
  return open_file_in_root(dir.get(), path.substr(name)).value_or(Fd());
}

// A write through a memory map sets the ctime only if the page is clean, so each file system in the tree is
// flushed.
Result<PreparedPass> prepare_live_tree(const std::string& dir, EarlierPass earlier) {
  const WallTime now = std::chrono::system_clock::now();
  bool shows_all_changes = earlier.started != WallTime{} && earlier.started <= now;
  // Every ctime that the earlier pass has seen must lie in the past.
  std::this_thread::sleep_for(2 * kFileClockLag);
  std::map<dev_t, Fd> file_systems;
  const bool is_readable = visit_live_tree(dir, [&](const FTSENT& entry) {
    if (entry.fts_info == FTS_F && shows_all_changes)
      shows_all_changes = reveal_later_writes(entry, earlier, now);
    if (entry.fts_info != FTS_D && entry.fts_info != FTS_F) return;
    if (Fd& fd = file_systems[entry.fts_statp->st_dev]; !fd) fd = open_for_sync(entry);
  });

  // The writes up to here must not look like changes during the pass.
  std::this_thread::sleep_for(2 * kFileClockLag);
  PreparedPass pass{std::chrono::system_clock::now(), shows_all_changes && is_readable};
  for (const auto& [device, fd] : file_systems) {
    if (!writes_pages_back(fd))
      pass.shows_all_changes = false;
    else if (::syncfs(fd.get()) != 0)
      return fail(sys_error(errno, "sync", dir));
  }
  return pass;
}

TreeSurvey survey_live_tree(const std::string& dir, WallTime since) {
  TreeSurvey survey;
  std::set<dev_t> devices;
  // A few sparse files could overflow a sum.
  const auto add = [](int64_t& sum, int64_t bytes) { sum += std::min(bytes, INT64_MAX / 2 - sum); };
  const bool is_readable = visit_live_tree(dir, [&](const FTSENT& entry) {
    if (entry.fts_info == FTS_DP) return;
    const struct stat& info = *entry.fts_statp;
    if (devices.insert(info.st_dev).second && !has_exact_file_times(entry)) survey.has_exact_times = false;
    ++survey.entry_count;
    add(survey.size_bytes, info.st_size);
    add(survey.allocated_bytes, info.st_blocks * S_BLKSIZE);
    if (change_time(info) < since - kFileClockLag) return;
    survey.has_changed_entry = true;
    add(survey.changed_bytes, info.st_size);
  });
  survey.has_changed = survey.has_changed_entry || !is_readable || survey.entry_count == 0;
  return survey;
}

bool is_entry_gone_or_changed(const std::string& path, WallTime since) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) != 0) return errno == ENOENT || errno == ENOTDIR;
  return change_time(info) >= since - kFileClockLag;
}

// ---- Snapshots of cluster volumes

Result<bool> manifest_mtimes_show_all_changes(const std::string& old_path, const std::string& new_path) {
  const Fd old_file(::open(old_path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!old_file) return fail(sys_error(errno, "open", old_path));
  const Fd new_file(::open(new_path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!new_file) return fail(sys_error(errno, "open", new_path));
  TRY(ManifestReader old_entries, ManifestReader::open(old_file.get()));
  TRY(ManifestReader new_entries, ManifestReader::open(new_file.get()));
  TRY(auto before, old_entries.next());
  TRY(auto after, new_entries.next());
  while (before && after) {
    if (path_precedes(before->path, after->path)) {
      TRY(before, old_entries.next());
      continue;
    }
    const bool looks_unchanged =
        before->path == after->path && before->size == after->size && before->mtime == after->mtime;
    if (looks_unchanged && before->content != after->content) return false;
    TRY(after, new_entries.next());
  }
  return true;
}

}  // namespace panal
