#include "recovery/node/mount_users.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"

namespace panal {

static constexpr Duration kDefaultBackupPause = 1min, kMaxBackupPause = 24h, kResolveTimeout = 2s;

bool is_workload(const Container& container) { return !container.is_build_step && !container.is_system; }

bool is_ended_task(const Container& container) {
  return container.managed_by_swarm && !is_up(container.state.phase);
}

static Task<std::string> resolve_if_possible(const BackupEngine& engine, std::string path) {
  const auto resolve = [](HostFiles& files, const std::string& named) { return files.real_path(named); };
  co_return (co_await engine.restic.shares.access(UserPath(path), resolve, kResolveTimeout)).value_or(path);
}

Task<std::map<std::string, std::string>> find_host_path_writers(const BackupEngine& engine,
                                                                std::vector<LivePtr> containers) {
  std::map<std::string, std::string> named, resolved;
  for (const LivePtr& live : containers)
    for (const MountPoint& mount : live->record.mounts)
      if (const std::string path = host_path_of(mount, engine.volumes);
          mount.rw && !path.empty() && is_running(live->record.state.phase) && is_workload(live->record))
        named[path] = clean_path(live->record.name);
  for (const auto& [path, container] : named) {
    const std::string real = co_await resolve_if_possible(engine, path);
    resolved[real] = container;
  }
  co_return resolved;
}

Task<bool> writes_below(const BackupEngine& engine, LivePtr live, std::vector<std::string> paths) {
  std::set<std::string> sources;
  for (MountPoint mount : live->record.mounts) {
    if (mount.type == "volume")
      if (std::string device = host_path_of(mount, engine.volumes); !device.empty())
        mount.source = std::move(device);
    if (mount.rw && !item_name_of(mount).empty() && mount.source.starts_with('/'))
      sources.insert(mounted_path(mount));
  }
  for (std::string& path : paths) path = clean_absolute_path(path);
  for (const std::string& source : sources) {
    const std::string real = co_await resolve_if_possible(engine, source);
    for (const std::string& path : paths)
      if (is_within(source, path) || is_within(real, path)) co_return true;
  }
  co_return false;
}

Task<Result<>> check_has_no_writer(const BackupEngine& engine, std::string path,
                                   std::vector<std::string> kept) {
  const std::string real = co_await resolve_if_possible(engine, path);
  const auto writers = co_await find_host_path_writers(engine, engine.containers.records().snapshot());
  for (const auto& [mounted, container] : writers) {
    const bool stays = std::ranges::any_of(
        kept, [&](const std::string& below) { return is_within(mounted, real + "/" + below); });
    if (!stays && (is_within(real, mounted) || is_within(mounted, real)))
      co_return fail(Code::kConflict,
                     fmt::format("container {} can write to it through its mount of {}: stop it or scale its "
                                 "service to 0, or restore to another place with --to",
                                 container, mounted));
  }
  co_return Result<>{};
}

MountUsers::MountUsers(Containers& containers, ServiceLabels service_labels)
    : volumes_(containers.volumes()), service_labels_(std::move(service_labels)) {
  for (const auto& [id, live] : containers.all()) all_.push_back(live);
  for (const LivePtr& live : all_)
    for (const MountPoint& mount : live->record.mounts) {
      if (mount.type != "volume" && mount.type != "bind") continue;
      std::vector<LivePtr>& users = users_[item_name_of(mount)];
      if (users.empty() || users.back() != live) users.push_back(live);
      if (mount.type == "bind" && !mount.subpath.empty())
        grants_[mounted_path(mount)] = clean_absolute_path(mount.source);

      const std::string path = host_path_of(mount, containers.volumes());
      if (!path.empty()) host_paths_.insert(path);
      if (mount.rw && is_running(live->record.state.phase) && !live->record.is_system)
        writers_[path.empty() ? mount.name : path].push_back(live);
    }
}

const std::vector<LivePtr>& MountUsers::of(const BackupItem& item) const {
  static const std::vector<LivePtr> kNone;
  const auto users = users_.find(item.name);
  return users == users_.end() || item.kind == BackupKind::kImage ? kNone : users->second;
}

std::string MountUsers::service_label_of(const Container& container, const char* key) const {
  const auto service =
      service_labels_.find(label_value(container.config.labels, "com.docker.swarm.service.name"));
  return service == service_labels_.end() ? "" : label_value(service->second, key);
}

std::string MountUsers::label_of(const Container& container, const char* key) const {
  std::string own = label_value(container.config.labels, key);
  return own.empty() && container.managed_by_swarm ? service_label_of(container, key) : own;
}

NamedMounts MountUsers::mounts_in_label(const Container& container, const char* key) const {
  return find_named_mounts(label_of(container, key), container, volumes_);
}

bool MountUsers::is_admins_mount(const Container& container, const MountPoint& mount) const {
  if (!container.managed_by_swarm || mount.type != "bind") return true;
  const std::string target = ":" + clean_absolute_path(mount.destination);
  return std::ranges::any_of(
      split(service_label_of(container, kAdminMountsKey), '\n'),
      [&](const std::string& line) { return line == target || line == mounted_path(mount) + target; });
}

std::vector<LivePtr> MountUsers::current_users(const BackupItem& item) const {
  std::vector<LivePtr> users = of(item);
  std::erase_if(users, [](const LivePtr& user) { return is_ended_task(user->record); });
  if (users.empty() && !of(item).empty())
    users.push_back(std::ranges::max(of(item), {}, [](const LivePtr& user) { return user->record.created; }));
  return users;
}

bool MountUsers::is_excluded(const BackupItem& item) const {
  const auto volume = volumes_.find(item.name);
  if (volume && !label_value((*volume)->labels, kBackupLabel).empty()) return false;
  bool is_listed = false;
  for (const LivePtr& user : current_users(item)) {
    if (mounts_in_label(user->record, kBackupExcludeLabel).items.contains(item.name))
      is_listed = true;
    else if (parse_backup_mode(label_of(user->record, kBackupLabel)) != BackupMode::kSkip)
      return false;
  }
  return is_listed;
}

// Images declare volumes there for temporary files.
static bool is_scratch_directory(const std::string& destination) {
  return std::ranges::any_of(std::array{"/tmp", "/var/tmp", "/run", "/var/run", "/var/cache"},
                             [&destination](const char* dir) { return is_within(destination, dir); });
}

bool MountUsers::is_spool(const BackupItem& item) const {
  const std::vector<LivePtr> users = current_users(item);
  size_t marking_count = 0;
  for (const LivePtr& user : users) {
    const bool has_marked = mounts_in_label(user->record, kBackupSpoolLabel).items.contains(item.name);
    marking_count += has_marked ? 1 : 0;
    for (const MountPoint& mount : user->record.mounts)
      if (mount.rw && item_name_of(mount) == item.name &&
          (has_marked || (item.is_anonymous && is_scratch_directory(mount.destination))))
        return true;
  }
  return marking_count > 0 && marking_count == users.size();
}

BackupMode MountUsers::mode_of(const BackupItem& item) const {
  const std::vector<LivePtr>& users = of(item);
  if (const std::string own = label_value(item.labels, kBackupLabel); !own.empty() || users.empty())
    return parse_backup_mode(own);
  if (is_excluded(item)) return BackupMode::kSkip;
  const auto mode_of_user = [this](const LivePtr& user) {
    return parse_backup_mode(label_of(user->record, kBackupLabel));
  };
  std::set<BackupMode> modes;
  for (const LivePtr& user : users) modes.insert(mode_of_user(user));
  if (!modes.contains(BackupMode::kLive) || *modes.rbegin() > BackupMode::kUnlabeled) return *modes.rbegin();
  // Only a container that writes has any consistency to lose.
  for (const LivePtr& writer : to_suspend(item, BackupMode::kUnlabeled))
    if (mode_of_user(writer) > BackupMode::kLive) return BackupMode::kUnlabeled;
  return BackupMode::kLive;
}

std::vector<LivePtr> MountUsers::to_suspend(const BackupItem& item, BackupMode mode) const {
  std::vector<LivePtr> found;
  const auto add = [&found](const std::vector<LivePtr>& users) {
    for (const LivePtr& user : users)
      if (is_running(user->record.state.phase) && std::ranges::count(found, user) == 0) found.push_back(user);
  };
  if (mode >= BackupMode::kPause) add(of(item));
  if (const std::string path = item.host_path(); !path.empty()) {
    for (const auto& [other, writers] : writers_)
      if (other.starts_with('/') && (is_within(other, path) || is_within(path, other))) add(writers);
    // A file manager or a monitor sees many items, and can opt out of their pauses.
    std::erase_if(found, [&](const LivePtr& user) {
      return std::ranges::count(of(item), user) == 0 &&
             parse_backup_mode(label_of(user->record, kBackupLabel)) <= BackupMode::kLive;
    });
  } else if (const auto writers = writers_.find(item.name); writers != writers_.end()) {
    add(writers->second);
  }
  return found;
}

Result<Duration> MountUsers::max_pause_of(const std::vector<LivePtr>& containers) const {
  Duration shortest = kMaxBackupPause;
  for (const LivePtr& user : containers) {
    const std::string text = label_of(user->record, kBackupMaxPauseLabel);
    const auto limit = text.empty() ? kDefaultBackupPause : parse_duration(trim(text));
    if (!limit || *limit < 1s || *limit > kMaxBackupPause)
      return fail(Code::kInvalid, fmt::format("the label {} must be from 1s to 24h", kBackupMaxPauseLabel));
    shortest = std::min(*limit, shortest);
  }
  return shortest;
}

static std::unexpected<Error> leaves_grant(const std::string& path, const std::string& grant) {
  return fail(Code::kForbidden, fmt::format("a symbolic link in {} leads out of {}", path, grant));
}

Task<Result<>> MountUsers::check_stays_in_grant(Shares& shares, std::string path) const {
  const auto found = grants_.find(path);
  if (found == grants_.end()) co_return Result<>{};
  const auto check = [grant = found->second](HostFiles& files, const std::string& below) -> Result<> {
    if (!files.exists(grant)) return {};
    TRY(const bool escapes, files.escapes_root(grant, clean_path(below.substr(grant.size()))));
    if (escapes) return leaves_grant(below, grant);
    return {};
  };
  co_return co_await shares.access(UserPath(path), check);
}

Task<Result<std::string>> MountUsers::resolve_bind(const BackupEngine& engine, std::string path,
                                                   std::string remembered, Duration timeout) const {
  const auto resolve = [](HostFiles& files, const std::string& named) { return files.real_path(named); };
  CO_TRY(std::string real, co_await engine.restic.shares.access(UserPath(path), resolve, timeout));
  for (const std::string& own : {engine.data_root, engine.exec_root})
    if (is_within(own, path) || is_within(own, real))
      co_return fail(Code::kInvalid,
                     fmt::format("it contains Panal's own directory {}: mount the directories "
                                 "beside that one, and list those in {}",
                                 own, kBackupBindsLabel));
  // Only a container's record shows whether the link may be followed.
  if (real != path && real != remembered && !host_paths_.contains(path))
    co_return fail(
        Code::kConflict,
        fmt::format("a symbolic link in its path now leads to {}, and no container mounts it", real));
  if (const auto grant = grants_.find(path); grant != grants_.end()) {
    CO_TRY(const std::string real_grant,
           co_await engine.restic.shares.access(UserPath(grant->second), resolve, timeout));
    if (!is_within(real, real_grant)) co_return leaves_grant(path, grant->second);
  }
  co_return real;
}

}  // namespace panal
