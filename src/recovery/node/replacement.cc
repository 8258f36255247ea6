#include "recovery/node/replacement.h"

#include <fmt/core.h>

#include <algorithm>

#include "agent/volumes/retention.h"
#include "base/path.h"
#include "base/sqlite_files.h"
#include "engine/disk/disk_space.h"
#include "recovery/node/host_path_download.h"
#include "recovery/node/ledger.h"
#include "recovery/node/mount_users.h"
#include "recovery/node/set_aside.h"
#include "recovery/node/sqlite_logs.h"
#include "recovery/storage/snapshot_files.h"

namespace panal {

// The directory of the previous data has it until all of that is there.
static constexpr const char* kIncompleteSuffix = ".part";

// Unlike a missing path, one that cannot be examined is present.
static bool is_present(HostFiles& files, const std::string& path) {
  const auto info = files.stat(path, HostFiles::Symlink::kNoFollow);
  return info || info.error().code != Code::kNotFound;
}

static Result<> remove_if_present(HostFiles& files, const std::string& path) {
  return is_present(files, path) ? files.remove_tree(path) : Result<>{};
}

Task<Result<>> extract_item(const BackupEngine& engine, const NodeRequest& request, const BackupItem& item,
                            Repository& repository, std::string dir, NodeReply& reply) {
  const auto extracted = co_await repository.extract(item.copy.snapshot, dir, request.nested_paths);
  if (extracted && reply.warning.empty()) reply.warning = repository.extract_warning();
  if (extracted || !request.skips_damaged_files || !reports_damage(extracted.error().message))
    co_return extracted;

  Shares& shares = engine.restic.shares;
  const auto clear = [dir](HostFiles& files) -> Result<> {
    TRYV(files.remove_tree(dir));
    return files.make_dirs(dir);
  };
  CO_TRYV(co_await shares.access_all({UserPath(dir)}, clear));
  CO_TRY(const auto damaged, co_await extract_despite_damage(repository, item.copy.snapshot, dir));
  const auto remove = [&mover = engine.mover, dir, damaged](HostFiles& files) -> Result<bool> {
    TRY(const std::string real, files.real_path(dir));
    for (const std::string& path : damaged) TRYV(mover.remove_file(real + "/" + path));
    return has_other_files(files, real, {});
  };
  CO_TRY(const bool has_intact_files, co_await shares.access_all({UserPath(dir)}, remove));
  if (!has_intact_files) co_return extracted;
  reply.damaged_files.insert(reply.damaged_files.end(), damaged.begin(), damaged.end());
  co_return co_await engine.restic.host.sync_file_system(dir);
}

Result<> check_space(const std::string& dir, int64_t size_bytes) {
  TRY(const DiskSpace space, disk_space(dir));
  if (size_bytes <= space.available_bytes) return {};
  return fail(Code::kConflict, fmt::format("it needs {} beside the present data, but {} has only {} free",
                                           human_size(static_cast<double>(size_bytes)), dir,
                                           human_size(static_cast<double>(space.available_bytes))));
}

// ---- The place

static Task<Result<std::string>> ensure_local_volume(const BackupEngine& engine, Volume volume) {
  Volumes& volumes = engine.volumes;
  if (!volumes.find(volume.name)) {
    volume.created = engine.restic.loop.wall_now();
    CO_TRYV(co_await volumes.import(volume));
    CO_TRYV(co_await volumes.sync());
  }
  CO_TRY(const Volume* found, volumes.find(volume.name));
  if (found->driver != "local" || found->options.contains("device"))
    co_return fail(Code::kConflict, "volume " + volume.name + " exists with another driver or a device");
  co_return found->mountpoint;
}

Task<Result<>> DataReplacement::locate() {
  if (is_volume()) {
    CO_TRY(path_,
           co_await ensure_local_volume(
               engine_, {.name = item_.name, .labels = item_.labels, .anonymous = item_.is_anonymous}));
    prefix_ = path_;
    co_return Result<>{};
  }
  Shares& shares = engine_.restic.shares;
  path_ = item_.host_path();
  const MountUsers users(engine_.containers, {});
  CO_TRYV(co_await users.check_stays_in_grant(shares, path_));
  CO_TRY(path_, co_await on_disk([item = item_](HostFiles& files) { return create_host_path(files, item); }));
  const bool is_mount_point =
      !item_.is_file && (engine_.restic.files.mounts()->contains(path_) ||
                         !co_await engine_.restic.host.share_file_system(path_, path_ + "/.."));
  prefix_ = is_mount_point ? path_ + "/" : path_;
  co_return Result<>{};
}

Task<Result<DataReplacement>> DataReplacement::open(const BackupEngine& engine, const NodeRequest& request) {
  DataReplacement replacement(engine, request);
  CO_TRYV(co_await replacement.locate());
  if (request.stamp.empty()) {
    const std::string minute = minute_stamp(engine.restic.loop.wall_now());
    replacement.stamp_ = minute;
    for (int number = 2; (co_await replacement.has_previous_data()).value_or(false); ++number)
      replacement.stamp_ = fmt::format("{}-{}", minute, number);
    co_await replacement.remove_staged();
  }
  if (!is_valid_name(replacement.stamp_)) co_return fail(Code::kInvalid, "invalid stamp of a restore");
  co_return replacement;
}

std::string DataReplacement::name_for(std::string suffix) const {
  if (is_volume()) suffix.front() = '-';
  return (is_volume() ? item_.name : prefix_) + suffix + stamp_;
}

Task<Result<bool>> DataReplacement::has_path(std::string path) const {
  return on_disk([path](HostFiles& files) -> Result<bool> { return is_present(files, path); });
}

Task<Result<bool>> DataReplacement::has_previous_data() const {
  if (is_volume()) co_return engine_.volumes.find(name_for(kReplacedSuffix)).has_value();
  co_return co_await has_path(name_for(kReplacedSuffix));
}

// Returns the host paths of other items, and of mounts that the backups may leave out.
static Result<std::set<std::string>> list_known_paths(const BackupEngine& engine,
                                                      const NodeRequest& request) {
  std::set<std::string> paths = {request.target.url};
  // The plan of a project's restore has decided what stays.
  if (!request.project.empty()) return paths;
  TRY(const Ledger ledger, read_ledger(engine.db));
  for (const auto& [name, row] : ledger) paths.insert(name);
  for (const auto& [id, live] : engine.containers.all())
    for (const MountPoint& mount : live->record.mounts) paths.insert(host_path_of(mount, engine.volumes));
  return paths;
}

Task<Result<std::vector<std::string>>> DataReplacement::inspect() const {
  if (is_volume()) co_return std::vector<std::string>();
  CO_TRY(const auto known, list_known_paths(engine_, request_));
  const auto examine = [path = path_, item = item_, known, nested = request_.nested_paths,
                        may_replace =
                            request_.replaces_data](HostFiles& files) -> Result<std::vector<std::string>> {
    std::vector<std::string> kept = nested;
    const bool is_directory = files.is_directory(path);
    Result<bool> is_occupied = is_present(files, path);
    if (is_directory) is_occupied = has_other_files(files, path, kept);
    TRYV(Result(is_occupied));
    if (*is_occupied && (!may_replace || is_directory == item.is_file))
      return fail(Code::kConflict, path + (is_directory ? " is not empty" : " exists") + ": move it away");
    // A container may have put the link there.
    if (*is_occupied && path != item.host_path() && path != item.real_path)
      return fail(Code::kConflict,
                  fmt::format("a symbolic link now leads from {} to {}: move those files away",
                              item.host_path(), path));
    for (const std::string& other : known)
      for (const std::string& root : {path + "/", item.host_path() + "/"})
        if (other.starts_with(root) && files.is_directory(other) &&
            !files.is_empty_dir(other).value_or(false) &&
            std::ranges::count(kept, other.substr(root.size())) == 0)
          kept.push_back(other.substr(root.size()));

    const auto mounts = files.mounts();
    for (const auto& [point, mounted] : *mounts)
      if (point.starts_with(path + "/") &&
          std::ranges::none_of(kept, [&](const auto& other) { return is_within(point, path + "/" + other); }))
        return fail(Code::kConflict,
                    fmt::format("another file system is mounted at {}: unmount it, or restore "
                                "with --to or --path",
                                point));
    return kept;
  };
  co_return co_await on_disk(examine);
}

bool DataReplacement::is_exposed() const {
  for (const auto& [id, live] : engine_.containers.all())
    for (const MountPoint& mount : live->record.mounts)
      if (const std::string source = host_path_of(mount, engine_.volumes);
          mount.rw && is_running(live->record.state.phase) && !source.empty() &&
          (is_within(partial_path(), source) || (prefix_ != path_ && source == item_.host_path())))
        return true;
  return false;
}

Task<Result<>> DataReplacement::check_has_space() const {
  const auto check = [staged = staged_path(), size = item_.copy.size_bytes](HostFiles& files) -> Result<> {
    std::string dir = staged;
    if (is_present(files, dir)) return {};
    while (!files.exists(dir)) dir = clean_absolute_path(dir + "/..");
    return check_space(dir, size);
  };
  co_await remove_partial();
  co_return co_await on_disk(check);
}

// ---- Staged data

// A failure only leaves files, which the next restore of the item removes.
Task<void> DataReplacement::remove_partial() const {
  (void)co_await on_disk(
      [path = partial_path()](HostFiles& files) { return remove_if_present(files, path); });
}

Task<void> DataReplacement::remove_staged() const {
  co_await remove_partial();
  (void)co_await on_disk([path = staged_path()](HostFiles& files) { return remove_if_present(files, path); });
}

Task<Result<>> DataReplacement::stage(Repository& repository, NodeReply& reply) const {
  const std::string staged = staged_path(), partial = partial_path();
  CO_TRY(const bool is_staged, co_await has_path(staged_path()));
  if (is_staged) co_return Result<>{};
  // A container that mounts a directory above could swap the staged one for a link.
  repository.refuses_linked_destinations = !is_volume();
  if (item_.is_file) co_return co_await repository.extract_file(item_.copy.snapshot, staged);

  co_await remove_partial();
  const auto create = [partial](HostFiles& files) -> Result<> {
    if (is_present(files, partial)) return fail(Code::kConflict, partial + " exists: remove it");
    return files.make_dirs(partial);
  };
  CO_TRYV(co_await on_disk(create));
  Result<> result = co_await extract_item(engine_, request_, item_, repository, partial, reply);
  if (result)
    result = co_await on_disk([staged, partial](HostFiles& files) { return files.rename(partial, staged); });
  if (!result) co_await remove_partial();
  co_return result;
}

// ---- The exchange

static Task<Result<>> check_file_has_no_sqlite_log(const BackupEngine& engine, const BackupItem& item,
                                                   std::string real_path) {
  CO_TRY(const std::string log,
         co_await find_sqlite_log(engine, item, std::move(real_path), kSqliteLogSuffixes));
  if (log.empty()) co_return Result<>{};
  co_return fail(Code::kConflict,
                 fmt::format("SQLite would apply {} to the restored file, and corrupt it: move that log "
                             "away and keep it, because it may have the present file's latest commits",
                             log));
}

// An empty directory at `path` or `outgoing` is replaced.
static Result<> exchange_by_name(HostFiles& files, const std::string& path, const std::string& incoming,
                                 const std::string& outgoing, bool is_file) {
  if (!is_present(files, incoming)) return {};
  if (is_file) (void)files.remove_dir(path);  // A container creates a directory in place of a missing file.
  if (is_present(files, path) && !files.is_empty_dir(path).value_or(false)) {
    if (is_file && is_present(files, outgoing)) return fail(Code::kConflict, path + " exists: move it away");
    TRYV(files.rename(path, outgoing));
  }
  return files.rename(incoming, path);
}

// Without `outgoing`, it only adds the entries of `incoming`. No container starts in between.
static Result<> exchange_entries(HostFiles& files, TreeMover& mover, const std::string& path,
                                 const std::string& incoming, const std::string& outgoing,
                                 std::vector<std::string> kept) {
  kept.emplace_back(kCheckpointsName);
  const std::string marker = path + kUnfinishedMarker;
  if (!is_present(files, incoming)) return {};
  TRYV(mover.remove_file(marker));  // A container may have left a link there.
  TRYV(files.write_file(marker, incoming));
  if (!outgoing.empty() && !is_present(files, outgoing)) {
    TRYV(files.make_dirs(outgoing + kIncompleteSuffix));
    TRYV(mover.move_entries(path, outgoing + kIncompleteSuffix, kept));
    TRYV(files.rename(outgoing + kIncompleteSuffix, outgoing));
  }
  TRYV(mover.move_entries(incoming, path, kept));
  TRYV(mover.remove_file(marker));
  (void)files.remove_dir(incoming);  // It may have the copy of a path that has stayed in place.
  return {};
}

Task<Result<>> DataReplacement::move_in(std::string incoming, std::string suffix,
                                        std::vector<std::string> kept, NodeReply& reply) const {
  if (item_.is_file) CO_TRYV(co_await check_file_has_no_sqlite_log(engine_, item_, path_));
  CO_TRYV(check_is_not_in_use(engine_, item_));
  std::string outgoing = suffix.empty() ? "" : name_for(suffix);
  reply.saved_as = outgoing;
  const bool is_listed = !request_.project.empty() && !outgoing.empty();
  if (is_listed)
    CO_TRYV(co_await project_restore::record_set_aside(
        engine_, {request_.project, project_restore::make_data_id(suffix, stamp_), item_.name, outgoing,
                  engine_.restic.loop.wall_now()}));
  if (is_volume()) {
    Volume volume{.name = outgoing, .labels = {{kReplacedDataLabel, item_.name}}};
    if (is_listed) volume.labels[kBackupLabel] = "skip";
    CO_TRY(outgoing, co_await ensure_local_volume(engine_, std::move(volume)));
    CO_TRY(const Volume* saved, engine_.volumes.find(reply.saved_as));
    reply.saved_origin.created = saved->created;
  }
  const auto move = [&mover = engine_.mover, path = path_, incoming, outgoing, kept, is_file = item_.is_file,
                     is_whole = is_volume() || item_.is_file](HostFiles& files) -> Result<bool> {
    TRYV(is_whole ? exchange_by_name(files, path, incoming, outgoing, is_file)
                  : exchange_entries(files, mover, path, incoming, outgoing, kept));
    // A volume with a quota has its checkpoints inside. Those of a subvolume cannot leave it.
    const std::string copies = std::string("/") + kCheckpointsName;
    if (is_whole && !is_file) (void)files.rename(outgoing + copies, path + copies);
    return is_present(files, outgoing);
  };
  if (is_volume()) engine_.volumes.lock(item_.name);
  const auto has_saved = co_await on_disk(move);
  if (is_volume()) engine_.volumes.unlock(item_.name);
  if (is_volume()) engine_.volumes.changed.emit(reply.saved_as);
  CO_TRYV(Result(has_saved));
  if (!*has_saved) reply.saved_as.clear();
  co_return co_await engine_.restic.host.sync_file_system(prefix_.substr(0, prefix_.rfind('/') + 1));
}

Task<Result<>> DataReplacement::exchange(std::vector<std::string> kept, NodeReply& reply) const {
  CO_TRY(const bool is_staged, co_await has_path(staged_path()));
  // A file that has replaced nothing leaves no sign of an earlier attempt.
  if (!is_staged && !item_.is_file && !(co_await has_previous_data()).value_or(false))
    co_return fail(Code::kNotFound, staged_path() + " was removed");
  co_return co_await move_in(staged_path(), kReplacedSuffix, std::move(kept), reply);
}

Task<Result<>> DataReplacement::revert(std::vector<std::string> kept, NodeReply& reply) const {
  const std::string previous = name_for(kReplacedSuffix);
  CO_TRY(const bool has_previous, co_await has_previous_data());
  if (!has_previous) {
    if (is_volume()) co_return Result<>{};
    CO_TRY(const bool has_begun, co_await has_path(previous + kIncompleteSuffix));
    if (!has_begun) co_return Result<>{};
    co_return co_await move_in(previous + kIncompleteSuffix, /*suffix=*/"", std::move(kept), reply);
  }
  if (!is_volume()) co_return co_await move_in(previous, kRevertedSuffix, std::move(kept), reply);

  CO_TRY(const Volume* found, engine_.volumes.find(previous));
  const Volume saved = *found;
  CO_TRYV(check_is_not_in_use(engine_, {.name = previous}));
  const auto examine = [staged = staged_path(), dir = saved.mountpoint](HostFiles& files) -> Result<bool> {
    return !is_present(files, staged) || !files.is_empty_dir(dir).value_or(false);
  };
  CO_TRY(const bool was_moved, co_await on_disk(examine));
  if (was_moved) CO_TRYV(co_await move_in(saved.mountpoint, kRevertedSuffix, {}, reply));
  CO_TRYV(co_await engine_.volumes.remove(previous, /*force=*/false));
  engine_.volumes.discarded.emit(saved);
  co_return Result<>{};
}

Task<void> DataReplacement::remove_previous_if_empty(NodeReply& reply) const {
  const auto volume = engine_.volumes.find(reply.saved_as);
  const auto remove = [dir = volume ? (*volume)->mountpoint : reply.saved_as](HostFiles& files) {
    return files.remove_dir(dir);
  };
  if (reply.saved_as.empty() || !co_await on_disk(remove)) co_return;
  if (is_volume()) (void)co_await engine_.volumes.remove(reply.saved_as, /*force=*/false);  // It is empty.
  reply.saved_as.clear();
  reply.saved_origin = {};
}

}  // namespace panal
