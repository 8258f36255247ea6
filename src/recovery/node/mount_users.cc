#include "recovery/node/mount_users.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"

namespace panal {

static constexpr Duration kDefaultBackupPause = 1min, kMaxBackupPause = 24h;

std::string mounted_path(const MountPoint& mount) {
  return clean_absolute_path(mount.source + "/" + mount.subpath);
}

std::string host_path_of(const MountPoint& mount, Volumes& volumes) {
  if (mount.type == "bind") return mounted_path(mount);
  const auto volume = volumes.find(mount.name);
  return volume && (*volume)->driver == "local" ? BackupItem{.options = (*volume)->options}.host_path() : "";
}

MountUsers::MountUsers(Containers& containers, ServiceLabels service_labels)
    : service_labels_(std::move(service_labels)) {
  for (const auto& [id, live] : containers.all())
    for (const MountPoint& mount : live->record.mounts) {
      if (mount.type != "volume" && mount.type != "bind") continue;
      std::vector<LivePtr>& users = users_[mount.type == "bind" ? mounted_path(mount) : mount.name];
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

std::string label_value(const Labels& labels, const char* key) {
  const auto label = labels.find(key);
  return label == labels.end() ? "" : label->second;
}

std::string MountUsers::label_of(const Container& container, const char* key) const {
  std::string own = label_value(container.config.labels, key);
  if (!own.empty() || !container.managed_by_swarm) return own;
  const auto service =
      service_labels_.find(label_value(container.config.labels, "com.docker.swarm.service.name"));
  return service == service_labels_.end() ? "" : label_value(service->second, key);
}

BackupMode MountUsers::mode_of(const BackupItem& item) const {
  const std::vector<LivePtr>& users = of(item);
  if (const std::string own = label_value(item.labels, kBackupLabel); !own.empty() || users.empty())
    return parse_backup_mode(own);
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
