#include "recovery/node/set_aside.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "recovery/node/mount_labels.h"
#include "recovery/node/mount_size.h"

namespace panal::project_restore {

static constexpr const char* kSetAsideRow = "restore-set-aside";
static constexpr Duration kSetAsideShareTimeout = 3s;

using SetAsideRecords = std::map<std::string, SetAsideMount>;  // by `saved_as`

// A damaged row only hides its data, whose name still shows what it is.
static Result<SetAsideRecords> read_set_aside(const BackupEngine& engine) {
  TRY(const auto rows, engine.db.list(kSetAsideRow));
  SetAsideRecords records;
  for (const auto& [name, text] : rows)
    if (auto mount = decode_json<SetAsideMount>(text)) records[name] = std::move(*mount);
  return records;
}

Task<Result<>> record_set_aside(const BackupEngine& engine, SetAsideMount mount) {
  CO_TRYV(engine.db.put(kSetAsideRow, mount.saved_as, encode_json(mount)));
  co_return co_await engine.db.wait_synced(engine.db.begin_sync());
}

void forget_set_aside(const BackupEngine& engine, const std::string& saved_as) {
  (void)engine.db.erase(kSetAsideRow, saved_as);  // A record without data has no effect.
}

Result<bool> is_partly_removed(const BackupEngine& engine, const std::string& saved_as) {
  TRY(const SetAsideRecords records, read_set_aside(engine));
  return records.contains(saved_as) && records.at(saved_as).is_partly_removed;
}

// ---- The list

// Returns an empty path if the data is gone. A share that does not respond may still have it.
static Task<std::string> locate_set_aside(const BackupEngine& engine, std::string saved_as) {
  if (!saved_as.starts_with('/')) {
    const auto volume = engine.volumes.find(saved_as);
    co_return volume ? (*volume)->mountpoint : "";
  }
  const auto stat = [](HostFiles& files, const std::string& path) {
    return files.stat(path, HostFiles::Symlink::kNoFollow);
  };
  const auto info = co_await engine.restic.shares.access(UserPath(saved_as), stat, kSetAsideShareTimeout);
  co_return !info && info.error().code == Code::kNotFound ? "" : saved_as;
}

// The data never changes, so its size is stored.
static Task<int64_t> measure_set_aside(const BackupEngine& engine, std::string saved_as, std::string path) {
  const auto count = [path](HostFiles& files) -> Result<MountSize> {
    return count_tree(files, {.real_path = path}, INT64_MAX, [] { return false; });
  };
  const MountSize size =
      (co_await engine.restic.shares.access_all({UserPath::tree(path)}, count)).value_or(MountSize{});
  SetAsideRecords records = read_set_aside(engine).value_or(SetAsideRecords{});
  if (const auto record = records.find(saved_as); record != records.end() && size.is_exact) {
    record->second.size_bytes = size.size_bytes;
    (void)engine.db.put(kSetAsideRow, saved_as, encode_json(record->second));  // The next list tries again.
  }
  co_return size.size_bytes;
}

Task<Result<std::vector<SetAsideMount>>> list_set_aside(const BackupEngine& engine) {
  CO_TRY(SetAsideRecords records, read_set_aside(engine));
  std::vector<SetAsideMount> mounts;
  for (auto& [saved_as, mount] : records) {
    const std::string path = co_await locate_set_aside(engine, saved_as);
    if (path.empty()) continue;
    if (mount.size_bytes == 0) mount.size_bytes = co_await measure_set_aside(engine, saved_as, path);
    mounts.push_back(std::move(mount));
  }
  co_return mounts;
}

// ---- The removal

static Result<> check_nothing_mounts(const BackupEngine& engine, const std::string& saved_as) {
  const bool is_path = saved_as.starts_with('/');
  for (const auto& [id, live] : engine.containers.all())
    for (const MountPoint& mount : live->record.mounts)
      if (is_path ? is_within(host_path_of(mount, engine.volumes), saved_as) : mount.name == saved_as)
        return fail(Code::kConflict, fmt::format("container {} mounts {}: remove that container first",
                                                 clean_path(live->record.name), saved_as));
  const auto file_systems = engine.restic.files.mounts();
  for (const auto& [point, mounted] : *file_systems)
    if (is_path && is_within(point, saved_as))
      return fail(Code::kConflict, "another file system is mounted at " + point + ": unmount it first");
  return {};
}

static Task<Result<>> remove_saved_data(const BackupEngine& engine, SetAsideMount mount) {
  if (const auto found = engine.volumes.find(mount.saved_as)) {
    const Volume volume = **found;
    CO_TRYV(co_await engine.volumes.remove(volume.name, /*force=*/false));
    engine.volumes.discarded.emit(volume);
    co_return Result<>{};
  }
  // A full disk must not prevent the removal that makes room on it.
  mount.is_partly_removed = true;
  CO_TRYV(engine.db.put_for_removal(kSetAsideRow, mount.saved_as, encode_json(mount)));
  CO_TRYV(co_await engine.db.wait_synced(engine.db.begin_sync()));
  const auto remove = [&mover = engine.mover, path = mount.saved_as](HostFiles&) {
    return mover.remove_tree(path);
  };
  co_return co_await engine.restic.shares.access_all({UserPath::tree(mount.saved_as)}, remove);
}

Task<Result<>> remove_set_aside(const BackupEngine& engine, std::string project, std::string id) {
  CO_TRY(SetAsideRecords records, read_set_aside(engine));
  std::erase_if(records,
                [&](const auto& entry) { return entry.second.project != project || entry.second.id != id; });
  if (records.empty())
    co_return fail(Code::kNotFound, "the project " + project + " has no data with the ID " + id);
  for (const auto& [saved_as, mount] : records) CO_TRYV(check_nothing_mounts(engine, saved_as));
  for (const auto& [saved_as, mount] : records) {
    // The record of data on an absent disk stays.
    if ((co_await locate_set_aside(engine, saved_as)).empty()) continue;
    CO_TRYV(co_await remove_saved_data(engine, mount));
    forget_set_aside(engine, saved_as);
  }
  co_return Result<>{};
}

// ---- Backups

// Without the records, the backup only has more than it needs.
std::vector<std::string> list_backup_exclusions(const BackupEngine& engine, const std::string& dir) {
  std::vector<std::string> paths = {kCheckpointsName};
  for (const auto& [saved_as, mount] : read_set_aside(engine).value_or(SetAsideRecords{}))
    if (saved_as.starts_with(dir + "/")) paths.push_back(saved_as.substr(dir.size() + 1));
  return paths;
}

}  // namespace panal::project_restore
