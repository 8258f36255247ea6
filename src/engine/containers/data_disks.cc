#include "engine/containers/data_disks.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "container/compose_labels.h"
#include "io/shares.h"
#include "model/backups.h"

namespace panal {

static std::string bound_directory(const Volume& volume) {
  return BackupItem{.options = volume.options}.host_path();
}

// Leaves out the volumes that the engine mounts from a device, a server or a driver. If those are absent, the
// start fails and is retried.
std::set<std::string> DataDisks::data_paths(const Container& c) const {
  std::set<std::string> paths;
  if (!is_compose_service(c)) return paths;
  for (const MountPoint& mount : c.mounts) {
    // With shared propagation, the container itself may mount a file system at the source.
    if (mount.type == "bind")
      paths.insert(mount.propagation.ends_with("shared") ? clean_absolute_path(mount.source + "/..")
                                                         : mount.source);
    if (mount.type != "volume") continue;
    const Volume* volume = volumes_.find(mount.name).value_or(nullptr);
    if (!volume || volume->driver != "local") continue;
    paths.insert(volume->options.contains("device") ? bound_directory(*volume) : volume->mountpoint);
  }
  paths.erase("");
  return paths;
}

Task<Result<MountPointsByPath>> DataDisks::locate(const Container& c) {
  const std::set<std::string> paths = data_paths(c);
  MountPointsByPath disks;
  if (paths.empty()) co_return disks;
  // No daemon runs without these, and a data root may be moved to another disk.
  CO_TRY(const auto own, co_await host_.shares.list_mount_points(UserPath(host_.paths.data_root())));
  for (const std::string& path : paths) {
    CO_TRY(disks[path], co_await host_.shares.list_mount_points(UserPath(path)));
    std::erase_if(disks[path], [&own](const std::string& point) { return std::ranges::count(own, point); });
  }
  co_return disks;
}

Task<void> DataDisks::record_missing(LivePtr live) {
  if (!is_up(live->record.state.phase) || !live->record.state.disks.empty()) co_return;
  const auto disks = co_await locate(live->record);
  // After a failure, the next start or the next daemon records them.
  if (disks && !disks->empty() && live->record.state.disks.empty())
    records_.update_best_effort(live, [&disks](Container& record) { record.state.disks = *disks; });
}

// Without a record, only a path that no longer exists shows that a disk is absent. The run has had that path,
// but a boot empties some directories.
static Task<Result<>> check_still_exists(Shares& shares, std::string path) {
  for (const char* emptied : {"/dev", "/run", "/tmp", "/var/run"})
    if (is_within(path, emptied)) co_return Result<>{};
  const auto stat = [](HostFiles& files, const std::string& text) { return files.stat(text); };
  CO_TRYV(co_await shares.access(UserPath(std::move(path)), stat));
  co_return Result<>{};
}

Task<std::optional<lifecycle::RestartHold>> DataDisks::check(LivePtr live) {
  const auto hold = [](std::string path, std::string message) {
    return lifecycle::RestartHold{lifecycle::HoldReason::kData, std::move(message), std::move(path)};
  };
  const MountPointsByPath recorded = live->record.state.disks;
  if (recorded.empty() && live->record.state.started_at != WallTime{})
    for (const std::string& path : data_paths(live->record))
      if (const auto found = co_await check_still_exists(host_.shares, path); !found)
        co_return found.error().code == Code::kNotFound
            ? hold(path, fmt::format("it waits for {}, which no longer exists", path))
            : hold("", found.error().message);

  for (const auto& [path, mount_points] : recorded) {
    if (mount_points.empty()) continue;
    const auto current = co_await host_.shares.list_mount_points(UserPath(path));
    if (!current) co_return hold("", current.error().message);
    for (const std::string& point : mount_points)
      if (std::ranges::count(*current, point) == 0)
        co_return hold(point, fmt::format("it waits for the file system at {}, which held {}", point, path));
  }
  co_return std::nullopt;
}

}  // namespace panal
