#include "recovery/node/removed_mounts.h"

#include <algorithm>

#include "recovery/node/coverage.h"
#include "recovery/node/mount_users.h"

namespace panal {

static constexpr const char* kRemovedMountRow = "backup-removed-mount";
static constexpr size_t kMaxRemovedMounts = 100;
// A monthly job runs again before that.
static constexpr Duration kRemovedMountLifetime = std::chrono::days(35);

template <class A>
void fields(A& a, RemovedMount& mount) {
  a.opt("Image", mount.image);
  a.opt("Labeled", mount.is_labeled);
  a.opt("Spool", mount.is_spool);
  time_field(a, "RemovedAt", mount.removed);
}

static RemovedMounts describe_removed_mounts(const BackupEngine& engine, const Container& container) {
  const auto label = [&container](const char* key) { return label_value(container.config.labels, key); };
  if (!is_workload(container) || container.managed_by_swarm ||
      parse_backup_mode(label(kBackupLabel)) == BackupMode::kSkip)
    return {};
  const NamedMounts listed = find_listed_binds(label(kBackupBindsLabel), container, engine.volumes),
                    excluded = find_named_mounts(label(kBackupExcludeLabel), container, engine.volumes),
                    spools = find_named_mounts(label(kBackupSpoolLabel), container, engine.volumes);
  const ReservedPaths reserved{engine.data_root, engine.exec_root};
  RemovedMounts mounts;
  for (const MountPoint& mount : container.mounts) {
    const std::string path = item_name_of(mount);
    if (mount.type == "bind" && (mount.rw || listed.items.contains(path)) && !excluded.items.contains(path) &&
        reserved.locate(path) == MountPlace::kUserPath)
      mounts[path] = {container.image_ref, listed.items.contains(path), spools.items.contains(path),
                      engine.restic.loop.wall_now()};
  }
  return mounts;
}

Subscription record_removed_mounts(const BackupEngine& engine) {
  const auto record = [&engine, count = std::make_shared<size_t>()](const Container& container,
                                                                    const std::string& action) {
    if (action != "destroy") return;
    for (const auto& [path, mount] : describe_removed_mounts(engine, container)) {
      const bool has_backups = engine.restic.files.exists(engine.restic.cache_dir);
      if (!has_backups) return;
      // The job's next run repeats what fails.
      (void)engine.db.put(kRemovedMountRow, path, encode_json(mount), Database::Durability::kVolatile);
      if (++*count % kMaxRemovedMounts == 0) (void)list_removed_mounts(engine, {});
    }
  };
  return engine.containers.events().emitted.subscribe(record);
}

Result<RemovedMounts> list_removed_mounts(const BackupEngine& engine,
                                          const std::vector<std::string>& forgotten) {
  TRY(const auto rows, engine.db.list(kRemovedMountRow));
  std::vector<std::pair<std::string, RemovedMount>> all;
  all.reserve(rows.size());
  for (const auto& [path, text] : rows)
    all.emplace_back(path, decode_json<RemovedMount>(text).value_or(RemovedMount{}));
  std::ranges::stable_sort(all, std::greater(), [](const auto& row) {
    return std::pair(row.second.is_labeled, row.second.removed);
  });
  RemovedMounts kept;
  for (auto& [path, mount] : all) {
    if (kept.size() < kMaxRemovedMounts && std::ranges::count(forgotten, path) == 0 &&
        !has_elapsed(engine.restic.loop.wall_now(), mount.removed, kRemovedMountLifetime))
      kept[path] = std::move(mount);
    else
      TRYV(engine.db.erase(kRemovedMountRow, path));
  }
  return kept;
}

}  // namespace panal
