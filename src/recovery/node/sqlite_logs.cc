#include "recovery/node/sqlite_logs.h"

#include <array>

#include "base/path.h"
#include "recovery/node/mount_labels.h"
#include "recovery/node/mount_users.h"

namespace panal {

// Returns the host path that a container would have at `destination` without its mount there. It is empty if
// nothing there outlasts the container's process.
static std::string find_covered_path(const BackupEngine& engine, const Container& container,
                                     const std::string& destination) {
  std::string root = is_ended_task(container) ? "" : engine.containers.writable_layer(container);
  size_t longest = 0;
  for (const MountPoint& mount : container.mounts) {
    const std::string above = clean_absolute_path(mount.destination);
    if (above == destination || above.size() <= longest || !is_within(destination, above)) continue;
    longest = above.size();
    root = host_path_of(mount, engine.volumes);
    if (root.empty() && !mount.source.empty()) root = mounted_path(mount);
  }
  return root.empty() ? "" : root + destination.substr(longest);
}

Task<Result<std::string>> find_sqlite_log(const BackupEngine& engine, const BackupItem& item,
                                          std::string real_path, std::span<const char* const> suffixes) {
  std::set<std::string> places = {std::move(real_path)};
  for (const auto& [id, live] : engine.containers.all())
    for (const MountPoint& mount : live->record.mounts)
      if (item_name_of(mount) == item.name)
        places.insert(find_covered_path(engine, live->record, clean_absolute_path(mount.destination)));
  places.erase("");
  const auto find = [suffixes](HostFiles& files, const std::string& place) -> Result<std::string> {
    for (const char* suffix : suffixes) {
      const auto log = files.stat(place + suffix, HostFiles::Symlink::kNoFollow);
      if (!log && log.error().code != Code::kNotFound) return fail(log.error());
      if (log && log->is_regular() && log->size_bytes > 0) return place + suffix;
    }
    return std::string();
  };
  for (const std::string& place : places) {
    CO_TRY(std::string log, co_await engine.restic.shares.access(UserPath(place), find));
    if (!log.empty()) co_return log;
  }
  co_return std::string();
}

Task<std::string> find_sqlite_flaw(const BackupEngine& engine, const BackupItem& item,
                                   std::string real_path) {
  // The other logs have no commits.
  static constexpr std::array<const char*, 1> kWriteAheadSuffix = {"-wal"};
  if (!item.is_file) co_return "";
  const auto log = co_await find_sqlite_log(engine, item, std::move(real_path), kWriteAheadSuffix);
  if (!log) co_return "it may lack the commits in an SQLite log: " + log.error().message;
  if (log->empty()) co_return "";
  co_return "it lacks the commits in the SQLite log " + *log +
      ": mount the database's directory instead of the file";
}

}  // namespace panal
