#include "recovery/node/host_path_download.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>
#include <sstream>

#include "base/mount_path.h"
#include "base/path.h"
#include "recovery/node/mount_users.h"

namespace panal {

static std::string parent_of(const std::string& path) { return clean_absolute_path(path + "/.."); }

std::vector<ParentDirectory> describe_parents(HostFiles& files, std::string path) {
  std::vector<ParentDirectory> parents;
  for (path = parent_of(path); path != "/"; path = parent_of(path)) {
    const auto info = files.stat(path);
    parents.push_back(info ? ParentDirectory{info->uid, info->gid, info->permissions()} : ParentDirectory{});
  }
  return parents;
}

static Result<> create_parents(HostFiles& files, const std::string& path,
                               std::span<const ParentDirectory> parents) {
  const std::string dir = parent_of(path);
  if (parents.empty() || files.exists(dir)) return files.make_dirs(dir, 0755);
  TRYV(create_parents(files, dir, parents.subspan(1)));
  TRYV(files.make_dirs(dir, static_cast<int>(parents.front().mode & 07777)));
  // A share may not let root give files away.
  (void)files.chown(dir, parents.front().uid, parents.front().gid, HostFiles::Symlink::kNoFollow);
  return {};
}

static Result<bool> has_files_below(HostFiles& files, const std::string& dir,
                                    const std::vector<std::string>& kept, const std::string& prefix) {
  const auto names = files.list_dir(prefix.empty() ? dir : dir + "/" + prefix);
  if (!names && names.error().code == Code::kNotFound) return false;
  if (!names) return fail(names.error());
  for (const std::string& name : *names) {
    const std::string path = prefix.empty() ? name : prefix + "/" + name;
    const bool is_reserved =
        path == "lost+found" || path == kCheckpointsName || "/" + path == kUnfinishedMarker;
    if (is_reserved || std::ranges::count(kept, path) > 0) continue;
    const auto info = files.stat(dir + "/" + path, HostFiles::Symlink::kNoFollow);
    if (!info || !info->is_directory()) return true;
    TRY(const bool has_files, has_files_below(files, dir, kept, path));
    if (has_files) return true;
  }
  return false;
}

Result<bool> has_other_files(HostFiles& files, const std::string& dir, const std::vector<std::string>& kept) {
  return has_files_below(files, dir, kept, /*prefix=*/"");
}

// restic 0.14 overwrites only regular files.
static Result<> remove_special_files(HostFiles& files, const std::string& dir,
                                     const std::vector<std::string>& kept, const std::string& prefix = "") {
  TRY(const auto names, files.list_dir(dir + "/" + prefix));
  for (const std::string& name : names) {
    const std::string path = prefix + name;
    TRY(const FileInfo info, files.stat(dir + "/" + path, HostFiles::Symlink::kNoFollow));
    if (info.is_regular() || std::ranges::count(kept, path) > 0) continue;
    TRYV(info.is_directory() ? remove_special_files(files, dir, kept, path + "/")
                             : files.remove_file(dir + "/" + path));
  }
  return {};
}

static bool is_in_mount_table(HostFiles& files, const std::string& table, const std::string& dir) {
  return std::ranges::any_of(split(files.read_file(table).value_or(""), '\n'),
                             [&dir](const std::string& line) {
                               std::string device, mount_point;
                               std::istringstream(line) >> device >> mount_point;
                               return !device.starts_with('#') && !mount_point.empty() &&
                                      clean_absolute_path(unescape_mount_path(mount_point)) == dir;
                             });
}

Result<std::string> check_place(HostFiles& files, const BackupItem& item) {
  const std::string path = item.host_path();
  const auto parent = files.real_path(parent_of(path));
  if (!item.real_path.empty() && !files.exists(path) &&
      !(parent && (item.is_file || *parent != parent_of(path))))
    return fail(Code::kConflict, fmt::format("{} led to {} through a symbolic link: create that link and its "
                                             "destination, or else an empty directory",
                                             path, item.real_path));
  if (item.origin.mounts.empty()) return "";

  // The ID of a file system follows its mount point after a space.
  std::string disk = item.origin.mounts.front();
  if (!is_within(item.real_path.empty() ? path : item.real_path, disk))
    disk.resize(std::min(disk.rfind(' '), disk.size()));
  if (disk == "/" || is_in_mount_table(files, "/proc/self/mounts", disk)) return "";
  if (is_in_mount_table(files, "/etc/fstab", disk))
    return fail(Code::kConflict, disk + " is in /etc/fstab, but not mounted: mount it");
  if (!files.exists(disk) && !files.exists(path))
    return fail(Code::kConflict,
                fmt::format("it was on a disk at {}: mount one there, or else create that directory", disk));
  return fmt::format("it was on a disk at {}, where nothing is mounted now", disk);
}

Result<std::string> create_host_path(HostFiles& files, const BackupItem& item) {
  const std::string path = item.host_path();
  TRYV(check_place(files, item));
  TRYV(create_parents(files, path, item.parents));
  if (!item.is_file && !files.exists(path)) TRYV(files.make_dirs(path, 0755));
  if (files.exists(path)) return files.real_path(path);
  TRY(const std::string parent, files.real_path(parent_of(path)));
  return clean_absolute_path(parent + path.substr(path.rfind('/')));
}

// Creates the parents, and the directory with its marker. It fails rather than replace a file.
static Result<> prepare_destination(HostFiles& files, const BackupItem& item, bool may_continue,
                                    const std::vector<std::string>& nested_paths) {
  const std::string path = item.host_path(), marker = path + kUnfinishedMarker;
  TRYV(create_parents(files, path, item.parents));
  if (item.is_file) {
    (void)files.remove_dir(path);  // A container creates a directory in place of a missing file.
    if (files.exists(path)) return fail(Code::kConflict, path + " exists: move it away");
    return {};
  }
  if (may_continue && files.read_file(marker) == item.copy.snapshot) {
    TRYV(remove_special_files(files, path, nested_paths));
  } else {
    TRY(const bool has_files, has_other_files(files, path, nested_paths));
    if (has_files) return fail(Code::kConflict, "the directory " + path + " is not empty: move it away");
  }
  TRYV(files.make_dirs(path, 0755));
  (void)files.remove_file(marker);  // A container may have left a link there.
  return files.write_file(marker, item.copy.snapshot);
}

// Returns whether the path has its data already: from the copy of a directory above it, or from an attempt
// that has left a receipt.
static Result<bool> is_restored(HostFiles& files, const BackupItem& item, bool is_covered, bool has_receipt) {
  const std::string path = item.host_path();
  const bool is_repeated = has_receipt && !files.exists(path + kUnfinishedMarker);
  if (!(is_covered || is_repeated) || !files.exists(path)) return false;
  if (item.is_file) return true;
  return has_other_files(files, path, {});
}

Result<> check_is_not_in_use(const BackupEngine& engine, const BackupItem& item) {
  const MountUsers users(engine.containers, {});
  const std::string path = item.host_path();
  for (const LivePtr& user : users.of(item))
    if (is_running(user->record.state.phase))
      return fail(
          Code::kConflict,
          fmt::format("container {} is using {}: stop it or scale its service to 0, or restore to another {}",
                      user->record.name, path.empty() ? "volume " + item.name : path,
                      path.empty() ? "name" : "path"));
  return {};
}

Task<Result<>> download_host_path(const BackupEngine& engine, const NodeRequest& request,
                                  Repository& repository) {
  const ResticHost& restic = engine.restic;
  const BackupItem& item = request.transfers.front().item;
  const std::string path = item.host_path();
  const UserPaths tree = {UserPath::tree(path)};
  // The leader repeats an item whose end it has not stored. Each whole restore has a writer of its own.
  const std::string receipt = repository.manifest_dir() + "/restored",
                    attempt = request.writer + item.copy.snapshot + path;
  const bool has_receipt = !request.is_manual && restic.files.read_file(receipt) == attempt;
  const auto examine = [item, is_covered = request.is_covered, has_receipt](HostFiles& files) {
    return is_restored(files, item, is_covered, has_receipt);
  };
  CO_TRY(const bool is_done, co_await restic.shares.access_all(tree, examine));
  if (is_done) co_return Result<>{};
  CO_TRYV(check_is_not_in_use(engine, item));

  CO_TRYV(restic.files.make_dirs(repository.manifest_dir()));
  const auto prepare = [item, is_manual = request.is_manual, kept = request.nested_paths](HostFiles& files) {
    return prepare_destination(files, item, /*may_continue=*/!is_manual, kept);
  };
  CO_TRYV(co_await restic.shares.access_all(tree, prepare));
  if (item.is_file) {
    CO_TRYV(co_await repository.extract_file(item.copy.snapshot, path));
    CO_TRYV(restic.files.write_file(receipt, attempt));
    co_return Result<>{};
  }
  CO_TRYV(co_await restic.host.sync_file_system(path));
  CO_TRYV(co_await repository.extract(item.copy.snapshot, path, request.nested_paths));
  CO_TRYV(restic.files.write_file(receipt, attempt));
  const auto remove = [](HostFiles& files, const std::string& marker) { return files.remove_file(marker); };
  CO_TRYV(co_await restic.shares.access(UserPath(path + kUnfinishedMarker), remove));
  CO_TRYV(co_await restic.host.sync_file_system(path));
  co_return Result<>{};
}

}  // namespace panal
