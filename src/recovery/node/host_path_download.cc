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

static bool has_files_below(HostFiles& files, const std::string& dir, const std::vector<std::string>& kept,
                            const std::string& prefix) {
  return std::ranges::any_of(files.list_dir(dir + "/" + prefix), [&](const std::string& name) {
    const std::string path = prefix + name;
    if (path == "lost+found" || "/" + path == kUnfinishedMarker || std::ranges::count(kept, path) > 0)
      return false;
    const auto info = files.stat(dir + "/" + path, HostFiles::Symlink::kNoFollow);
    return !info || !info->is_directory() || has_files_below(files, dir, kept, path + "/");
  });
}

bool has_other_files(HostFiles& files, const std::string& dir, const std::vector<std::string>& kept) {
  return has_files_below(files, dir, kept, /*prefix=*/"");
}

// restic 0.14 overwrites only regular files.
static Result<> remove_special_files(HostFiles& files, const std::string& dir,
                                     const std::vector<std::string>& kept, const std::string& prefix = "") {
  for (const std::string& name : files.list_dir(dir + "/" + prefix)) {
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

// The data must not land on the root disk only because a link or a disk is still missing. Returns a warning.
static Result<std::string> check_place(HostFiles& files, const BackupItem& item) {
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

Task<Result<std::string>> download_host_path(const BackupEngine& engine, const NodeRequest& request,
                                             Repository& repository) {
  HostFiles& files = engine.restic.files;
  const BackupItem& item = request.transfers.front().item;
  const std::string path = item.host_path(), marker = path + kUnfinishedMarker;
  const MountUsers users(engine.containers, {});
  CO_TRYV(users.check_stays_in_grant(files, path));
  CO_TRY(const std::string warning, check_place(files, item));
  // The leader repeats an item whose end it has not stored. Each whole restore has a writer of its own.
  const std::string receipt = repository.manifest_dir() + "/restored",
                    attempt = request.writer + item.copy.snapshot + path;
  const bool is_repeated = !request.is_manual && files.read_file(receipt) == attempt && !files.exists(marker);
  if ((request.is_covered || is_repeated) && files.exists(path) &&
      (item.is_file || has_other_files(files, path, {})))
    co_return warning;
  // It would go on with the directory that was moved away.
  for (const LivePtr& user : users.of(item))
    if (is_running(user->record.state.phase))
      co_return fail(
          Code::kConflict,
          fmt::format(
              "container {} is using {}: stop it or scale its service to 0, or restore to another path",
              user->record.name, path));

  CO_TRYV(files.make_dirs(repository.manifest_dir()));
  CO_TRYV(create_parents(files, path, item.parents));
  if (item.is_file) {
    (void)files.remove_dir(path);  // A container creates a directory in place of a missing file.
    if (files.exists(path)) co_return fail(Code::kConflict, path + " exists: move it away");
    CO_TRYV(co_await repository.extract_file(item.copy.snapshot, path));
    CO_TRYV(files.write_file(receipt, attempt));
    co_return warning;
  }
  const bool continues = !request.is_manual && files.read_file(marker) == item.copy.snapshot;
  if (!continues && has_other_files(files, path, request.nested_paths))
    co_return fail(Code::kConflict, "the directory " + path + " is not empty: move it away");
  const auto clear = [&] { return remove_special_files(files, path, request.nested_paths); };
  if (continues) CO_TRYV(co_await blocking(engine.restic.loop, clear, Lane::kRemote));
  CO_TRYV(files.make_dirs(path, 0755));
  (void)files.remove_file(marker);  // A container may have left a link there.
  CO_TRYV(files.write_file(marker, item.copy.snapshot));
  CO_TRYV(co_await engine.restic.host.sync_file_system(path));
  CO_TRYV(co_await repository.extract(item.copy.snapshot, path, request.nested_paths));
  CO_TRYV(files.write_file(receipt, attempt));
  CO_TRYV(files.remove_file(marker));
  CO_TRYV(co_await engine.restic.host.sync_file_system(path));
  co_return warning;
}

}  // namespace panal
