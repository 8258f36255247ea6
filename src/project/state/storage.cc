#include "project/state/storage.h"

#include <algorithm>
#include <deque>

#include "base/path.h"
#include "model/data_names.h"

namespace panal::project {

static constexpr size_t kDatabaseDepth = 3;
// A library is not searched for a database past this many entries.
static constexpr size_t kMaxSearchedEntries = 20'000;
// Further files with such names are the application's.
static constexpr size_t kMaxRestoreFiles = 1000;

Result<Place> locate_data(const Machine& machine, const std::string& source) {
  std::string path = source;
  if (!source.starts_with('/')) {
    TRY(const Json volume, source.empty() ? Json() : machine.engine.inspect(Resource::kVolume, source));
    if (volume.is_null()) return Place();
    const bool is_bind = string_at(volume, {"Options", "o"}).contains("bind");
    const std::string driver = string_at(volume, {"Driver"});
    if ((!driver.empty() && driver != "local") ||
        (!is_bind && !string_at(volume, {"Options", "type"}).empty()))
      return Place{.is_share = true};
    path = is_bind ? clean_absolute_path(string_at(volume, {"Options", "device"}))
                   : string_at(volume, {"Mountpoint"});
  }
  Result<Place> place = machine.mover.locate(path);
  return !place && place.error().code == Code::kNotFound ? Place() : place;
}

bool is_system_path(const Machine& machine, const std::string& path) {
  const auto is_in = [&path](const std::string& directory) { return is_within(path, directory); };
  const Result<Place> root = machine.mover.locate(machine.data_root);
  const std::string data_root = root ? root->path : machine.data_root;
  if (is_in(data_root)) return !is_in(data_root + "/volumes") && !is_in(data_root + "/projects");
  static constexpr std::array kTrees = {"/boot", "/dev", "/etc", "/lib", "/proc", "/run", "/sys", "/var/run"};
  static constexpr std::array kTops = {"/home", "/media", "/mnt",     "/opt",     "/root",   "/srv",
                                       "/tmp",  "/usr",   "/var/lib", "/var/log", "/var/tmp"};
  const bool is_home = path.starts_with("/home/") && path.rfind('/') == 5;
  return is_within(data_root, path) || is_home ||
         std::ranges::any_of(kTrees, is_in) + std::ranges::count(kTops, path) > 0;
}

// The file of an SQLite database has whole pages.
static bool is_sqlite_file(const Disk& disk, const std::string& path, const FileStatus& status) {
  if (status.type != FileType::kRegular || status.size == 0 || status.size % 512 != 0) return false;
  bool has_header = false;
  // The error only ends the reading.
  (void)disk.read(path, [&has_header](std::string_view chunk) -> Result<> {
    has_header = chunk.starts_with("SQLite format 3");
    return fail(Code::kCancelled, "the header is enough");
  });
  return has_header;
}

static bool is_server_file(const std::string& path) {
  static constexpr std::array kNames = {"PG_VERSION", "ibdata1",  "aria_log_control",
                                        "WiredTiger", "dump.rdb", "appendonlydir"};
  return std::ranges::count(kNames, path.substr(path.rfind('/') + 1)) > 0;
}

// Unlike Disk::walk(), it goes on where a running service has just removed a directory.
DataSurvey survey_data(const Disk& disk, const std::string& path, const std::vector<std::string>& excluded,
                       Extent extent) {
  DataSurvey out;
  const uint64_t device = disk.status(path).device;
  size_t count = 0;
  for (std::deque<std::pair<std::string, size_t>> waiting = {{path, 0}}; !waiting.empty();
       waiting.pop_front()) {
    const auto& [next, depth] = waiting.front();
    const std::string relative = clean_path(next.substr(path.size()));
    if (std::ranges::count(excluded, relative) > 0) continue;
    if (belongs_to_restore(relative) && out.restore_files.size() < kMaxRestoreFiles) {
      out.restore_files.push_back(relative);
      continue;
    }
    const FileStatus status = disk.status(next);
    if (status.is_directory() && status.device != device) {
      out.mount_points.push_back(relative);
      continue;
    }
    out.has_files |= !status.is_directory() && !is_placeholder(next);
    if (status.type == FileType::kRegular) out.size_bytes += status.size;
    if (depth <= kDatabaseDepth) {
      out.has_server_database |= is_server_file(next);
      out.has_database = out.has_database || out.has_server_database || is_sqlite_file(disk, next, status);
    }
    const bool is_state = out.has_database || extent == Extent::kUpToDatabaseLimit;
    out.is_large = ++count > kMaxCopiedEntries ||
                   out.size_bytes > (is_state ? kMaxDatabaseCopyBytes : kMaxPlainCopyBytes);
    const bool may_find_database = depth <= kDatabaseDepth && count < kMaxSearchedEntries;
    if (out.is_large && extent != Extent::kWhole && !may_find_database) break;
    if (!status.is_directory()) continue;
    for (const std::string& name : disk.list(next, kMaxCopiedEntries).value_or(std::vector<std::string>()))
      waiting.emplace_back(next + "/" + name, depth + 1);
  }
  return out;
}

Result<bool> uses_data(const Machine& machine, const Container& container, const DataCopy& copy, Use use) {
  for (const auto& [target, mount] : container.sources) {
    if (!mount.is_writable && use == Use::kWrites) continue;
    TRY(const Place place, locate_data(machine, mount.source));
    const auto has_it = [&](const std::string& kept) {
      return is_within(place.path, copy.path + "/" + kept);
    };
    if (place.path.empty() || std::ranges::any_of(copy.kept, has_it)) continue;
    if (is_within(place.path, copy.path) || (mount.is_writable && is_within(copy.path, place.path)))
      return true;
  }
  return false;
}

Result<std::vector<Container>> list_data_users(const Machine& machine, const std::string& project,
                                               const DataSet& set, Use use) {
  TRY(std::vector<Container> candidates, machine.engine.find("panal.writes", set.list_paths()));
  TRY(const std::vector<Container> own, machine.engine.list_containers(project));
  candidates.insert(candidates.end(), own.begin(), own.end());
  std::vector<Container> users;
  for (const Container& container : candidates)
    for (const DataCopy& copy : set.copies) {
      if (!container.is_active() || std::ranges::count(users, container.id, &Container::id) > 0) break;
      TRY(const bool is_user, uses_data(machine, container, copy, use));
      if (is_user) users.push_back(container);
    }
  return users;
}

}  // namespace panal::project
