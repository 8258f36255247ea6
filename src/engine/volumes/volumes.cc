#include "engine/volumes/volumes.h"

#include "base/log.h"
#include "base/path.h"
#include "base/text.h"
#include "engine/volumes/plugins.h"
#include "io/shares.h"
#include "model/volume_json.h"

namespace panal {

// A removal renames the directory before it deletes the record, so that a volume of the same name never finds
// old data after a crash. The prefix is followed by NAME:N, since the name can be reused meanwhile.
static constexpr const char* kRemovalPrefix = ".removed-";

static std::string volume_option(const Volume& volume, const char* key) {
  const auto it = volume.options.find(key);
  return it == volume.options.end() ? "" : it->second;
}
static bool is_local(const Volume& volume) { return volume.driver == "local"; }
static bool needs_mount(const Volume& volume) { return volume.options.contains("device"); }

static std::unexpected<Error> being_copied(const std::string& name) {
  return fail(Code::kConflict, "volume " + name + " is being copied: try again later");
}

static std::unexpected<Error> name_conflict(const Volume& existing) {
  return fail(Code::kConflict, "create " + existing.name + ": driver '" + existing.driver +
                                   "' already has volume '" + existing.name +
                                   "': volume name must be unique");
}

// The error messages are Docker's.
static Result<> check_local_driver_options(const std::map<std::string, std::string>& options) {
  for (const auto& [key, value] : options) {
    if (key == "size") {
      if (const auto size = parse_bytes(value); !size || *size < 0)
        return fail(Code::kInvalid, "invalid size: '" + value + "'");
      continue;
    }
    if (key != "type" && key != "device" && key != "o")
      return fail(Code::kInvalid, "invalid option: \"" + key + "\"");
    if (value.size() > 4096 || value.find('\0') != std::string::npos)
      return fail(Code::kInvalid, "invalid value of option: \"" + key + "\"");
  }
  for (const auto& [key, required] :
       {std::pair{"type", "device"}, {"device", "type"}, {"o", "device"}, {"o", "type"}})
    if (options.contains(key) && !options.contains(required))
      return fail(Code::kInvalid, "missing required option: \"" + std::string(required) + "\"");
  return {};
}

// Extracts NAME from a directory name of the form ".removed-NAME:N".
static std::string volume_name_of_removal(const std::string& dir_name) {
  const size_t begin = std::string_view(kRemovalPrefix).size();
  return dir_name.substr(begin, dir_name.rfind(':') - begin);
}

// Returns whether a volume's directory is more than an interrupted creation leaves, which is empty and
// belongs to root.
bool Volumes::holds_restored_data(const std::string& name) const {
  const std::string path = dir_ + "/" + name + "/_data";
  const auto info = files_.stat(path);
  if (!info || !info->is_directory()) return false;
  return (info->uid != 0 && info->uid != ids_.root_uid()) || !files_.is_empty_dir(path).value_or(false);
}

void Volumes::adopt_directory(const std::string& name) {
  const Volume volume{.name = name, .mountpoint = dir_ + "/" + name + "/_data", .created = loop_.wall_now()};
  log::info("found the directory of a volume without a record", {{"volume", name}});
  (void)db_.put("volume", name, encode_json(volume));  // after a failure, the next daemon adopts it again
  volumes_[name] = volume;
}

// Creates the directories of a local volume, and sets a quota if the volume has the option "size".
Result<> Volumes::create_directory(const Volume& volume) const {
  // Others may traverse the directory, so that the root of a user namespace can reach the data.
  TRYV(files_.make_dirs(dir_ + "/" + volume.name, 0701));
  if (!holds_restored_data(volume.name)) {
    TRYV(files_.make_dirs(volume.mountpoint, 0755));
    TRYV(files_.chown(volume.mountpoint, ids_.root_uid(), ids_.root_gid()));
  }
  const int64_t size = parse_bytes(volume_option(volume, "size")).value_or(0);
  if (size == 0) return {};
  const auto limited = set_quota_(volume.mountpoint, size);
  if (!limited && limited.error().code == Code::kUnsupported)
    return fail(Code::kInvalid, "quota size requested but no quota support");
  return limited;
}

// A directory that holds anything stays, because removing it fails.
static void remove_empty_volume_directory(HostFiles& files, const std::string& dir) {
  (void)files.remove_dir(dir + "/_data");
  (void)files.remove_dir(dir);
}

Result<> Volumes::load() {
  TRYV(files_.make_dirs(dir_, 0711));
  TRY(const auto rows, db_.list("volume"));
  std::set<std::string> recorded;
  for (const auto& [name, json] : rows) {
    recorded.insert(name);
    if (auto row = decode_json<Volume>(json))
      volumes_[name] = std::move(*row);
    else  // the other volumes still load, and the data stays
      log::error("ignoring a volume whose stored record cannot be read",
                 {{"volume", name}, {"error", row.error().message}});
  }
  std::set<std::string> being_removed;
  for (const auto& name : files_.list_dir_or_empty(dir_)) {
    if (name.starts_with(kRemovalPrefix)) being_removed.insert(volume_name_of_removal(name));
    if (!recorded.contains(name) && is_valid_name(name) && holds_restored_data(name)) adopt_directory(name);
  }
  // Missing directories are created again, because a power loss may have kept a record but not its directory.
  // A volume whose removal was interrupted is left to remove_orphans().
  for (const auto& [name, volume] : volumes_)
    if (is_local(volume) && !being_removed.contains(name) &&
        files_.list_dir_or_empty(dir_ + "/" + name).empty())
      if (auto created = create_directory(volume); !created)
        log::error("failed to create the volume's directory",
                   {{"volume", name}, {"error", created.error().message}});
  return {};
}

// This never deletes data of a known volume.
Task<void> Volumes::remove_orphans() {
  std::vector<std::string> being_removed, half_removed;
  // This loop completes before the first suspension, after which volumes can be created.
  for (const auto& name : files_.list_dir_or_empty(dir_)) {
    if (!name.starts_with(kRemovalPrefix)) {
      if (!volumes_.contains(name)) remove_empty_volume_directory(files_, dir_ + "/" + name);
      continue;
    }
    being_removed.push_back(dir_ + "/" + name);
    const auto it = volumes_.find(volume_name_of_removal(name));
    // A record without its directory is a removal that was interrupted after the rename. If the directory
    // exists, the record belongs to a new volume of the same name.
    if (it == volumes_.end() || !is_local(it->second) || files_.exists(it->second.mountpoint)) continue;
    half_removed.push_back(it->first);
    volumes_.erase(it);
  }
  for (const auto& name : half_removed) {
    (void)db_.erase("volume", name);
    changed.emit(name);
  }
  for (const auto& path : being_removed) {
    auto work = [this, path] { return files_.remove_tree(path); };
    (void)co_await blocking(loop_, work, Lane::kLong);
  }
}

Result<const Volume*> Volumes::find(const std::string& name) const {
  auto it = volumes_.find(name);
  if (it == volumes_.end()) return fail(Code::kNotFound, "get " + name + ": no such volume");
  return &it->second;
}

Result<std::shared_ptr<VolumeDriver>> Volumes::find_driver(const std::string& name) const {
  if (const auto it = drivers_.find(name); it != drivers_.end()) return it->second;
  if (plugins) return plugins->driver(name);
  return fail(Code::kNotFound,
              "error looking up volume plugin " + name + ": plugin \"" + name + "\" not found");
}

Task<Result<>> Volumes::discover(std::string name) {
  // A default driver other than "local" means that a built-in driver owns the name, so no plugin is asked.
  if (!plugins || name.empty() || volumes_.contains(name) || default_driver(name) != "local")
    co_return Result<>{};
  auto found = co_await plugins->find_volume(name);
  // Another request may have added the record while the plugins were queried.
  if (!found || volumes_.contains(name)) co_return Result<>{};
  CO_TRYV(db_.put("volume", name, encode_json(*found)));
  volumes_[name] = std::move(*found);
  co_return Result<>{};
}

// Returns the driver for a request that names none: that of the existing volume, or else a built-in driver
// that owns the name, or else "local".
std::string Volumes::default_driver(const std::string& volume_name) const {
  if (const auto it = volumes_.find(volume_name); it != volumes_.end()) return it->second.driver;
  for (const auto& [name, driver] : drivers_)
    if (driver->owns(volume_name)) return name;
  return "local";
}

// Implements ensure() for a name that already has a record. Fails if the request names another driver.
Task<Result<const Volume*>> Volumes::reuse(Volume existing, std::string requested_driver) {
  if (!requested_driver.empty() && existing.driver != requested_driver) co_return name_conflict(existing);
  // Another node may have removed the volume from a plugin's shared storage, so a request that names the
  // plugin creates it again. A request without a driver, such as `-v NAME:/data`, only refers to the existing
  // volume.
  if (!requested_driver.empty() && is_plugin(existing.driver))
    if (auto made = co_await create_with_driver(existing); !made)
      co_return fail(wrap("create " + existing.name, made.error()));
  co_return find(existing.name);
}

Task<Result<Volume>> Volumes::create_with_driver(Volume volume) {
  // find_driver() creates a driver object for any plugin name, so this first checks that the plugin exists.
  if (plugins && is_plugin(volume.driver)) CO_TRYV(plugins->find(volume.driver));
  CO_TRY(const auto driver, find_driver(volume.driver));
  co_return co_await driver->create(std::move(volume));
}

Task<Result<const Volume*>> Volumes::ensure(std::string name, std::string driver,
                                            std::map<std::string, std::string> labels,
                                            std::map<std::string, std::string> options, bool& created,
                                            std::string container_id) {
  created = false;
  // If the request names no driver, a plugin's existing volume of that name takes precedence over a new one.
  if (driver.empty()) CO_TRYV(co_await discover(name));
  Volume volume;
  volume.driver = driver.empty() ? default_driver(name) : driver;
  if (auto valid = is_local(volume) ? check_local_driver_options(options) : Result<>{}; !valid)
    co_return fail(wrap("create " + name, valid.error()));
  if (name.empty()) {
    name = entropy_.hex_id();
    volume.anonymous = true;
    // After a crash during a creation or `rm -v`, the next daemon uses this to find orphaned volumes.
    volume.owner_container = std::move(container_id);
    labels["com.docker.volume.anonymous"] = "";
  }
  if (auto it = volumes_.find(name); it != volumes_.end()) co_return co_await reuse(it->second, driver);
  if (is_local(volume) && !is_valid_name(name))
    co_return fail(
        Code::kInvalid,
        "create " + name + ": \"" + name +
            "\" includes invalid characters for a local volume name, only \"[a-zA-Z0-9][a-zA-Z0-9_.-]\" are "
            "allowed. If you intended to pass a host directory, use absolute path");
  volume.name = name;
  volume.labels = std::move(labels);
  volume.options = std::move(options);
  volume.created = loop_.wall_now();
  if (is_local(volume)) {
    volume.mountpoint = dir_ + "/" + name + "/_data";
    if (auto made_dir = create_directory(volume); !made_dir) {
      remove_empty_volume_directory(files_, dir_ + "/" + name);
      co_return fail(wrap("create " + name, made_dir.error()));
    }
  } else {
    auto made = co_await create_with_driver(volume);
    if (!made) co_return fail(wrap("create " + name, made.error()));
    if (auto it = volumes_.find(name); it != volumes_.end()) {  // a concurrent creation was faster
      if (it->second.driver != volume.driver) co_return name_conflict(it->second);
      co_return &it->second;
    }
    volume = std::move(*made);
  }
  CO_TRYV(db_.put("volume", name, encode_json(volume)));
  created = true;
  volumes_[name] = volume;
  changed.emit(name);
  events_.publish("volume", "create", name, {{"driver", volume.driver}});
  co_return &volumes_[name];
}

Task<Result<>> Volumes::import(Volume volume) {
  bool created = false;
  CO_TRY(const Volume* found,
         co_await ensure(volume.name, volume.driver, volume.labels, volume.options, created));
  volume.mountpoint = found->mountpoint;
  CO_TRYV(db_.put("volume", volume.name, encode_json(volume)));
  volumes_[volume.name] = volume;
  changed.emit(volume.name);
  co_return Result<>{};
}

Result<> Volumes::detach_from_container(const std::string& name) {
  const auto it = volumes_.find(name);
  if (it == volumes_.end() || it->second.owner_container.empty()) return {};
  Volume detached = it->second;
  detached.owner_container.clear();
  // This write may use the reserved space, so that `docker rm` works on a full disk.
  TRYV(db_.put_for_removal("volume", name, encode_json(detached)));
  it->second.owner_container.clear();
  return {};
}

Task<Result<std::string>> Volumes::mount_with_driver(Volume volume, std::string container_id) {
  CO_TRY(const auto driver, find_driver(volume.driver));
  CO_TRY(std::string path, co_await driver->mount(volume, std::move(container_id)));
  mounted_.insert(volume.name);
  if (const auto it = volumes_.find(volume.name); it != volumes_.end() && it->second.mountpoint != path) {
    it->second.mountpoint = path;
    (void)db_.put("volume", volume.name, encode_json(it->second));  // only inspect shows the stored path
  }
  co_return path;
}

Task<Result<std::string>> Volumes::mount(std::string name, std::string container_id) {
  CO_TRY(const Volume* found, find(name));
  if (!is_local(*found)) {
    auto path = co_await mount_with_driver(*found, std::move(container_id));
    if (!path) co_return fail(wrap("error while mounting volume '" + name + "'", path.error()));
    co_return path;
  }
  const Volume volume = *found;
  const auto find_directory = [](HostFiles& files, const std::string& path) -> Result<bool> {
    const auto info = files.stat(path);
    return info || info.error().code != Code::kNotFound;  // A broken share is not a missing directory.
  };
  CO_TRY(const bool has_directory, co_await shares_.access(UserPath(volume.mountpoint), find_directory));
  CO_TRYV(find(name));
  if (locked_.contains(name)) co_return being_copied(name);
  if (!has_directory) {
    log::warn("recreating the missing directory of a volume", {{"volume", name}});
    CO_TRYV(create_directory(volume));
  }
  if (!needs_mount(volume)) co_return volume.mountpoint;

  const Result<> mounted = co_await devices_.mount(volume);
  if (mounted) co_return volume.mountpoint;
  co_return fail(wrap("error while mounting volume '" + volume.mountpoint + "': failed to mount local volume",
                      mounted.error()));
}

void Volumes::adopt_mount(const std::string& name) {
  const auto volume = find(name);
  if (!volume || !is_local(**volume))
    mounted_.insert(name);
  else if (needs_mount(**volume))
    devices_.adopt(name);
}

Task<Result<>> Volumes::release(std::string name, std::string container_id) {
  changed.emit(name);
  const auto it = volumes_.find(name);
  // Only a plugin mounts a volume once for each container. The other drivers wait for unmount().
  if (!plugins || it == volumes_.end() || !is_plugin(it->second.driver)) co_return Result<>{};
  co_return co_await plugins->driver(it->second.driver)->release(name, std::move(container_id));
}

Task<Result<>> Volumes::unmount(std::string name) {
  CO_TRY(const Volume* volume, find(name));
  if (!is_local(*volume)) {
    if (mounted_.erase(name) == 0) co_return Result<>{};
    Volume record = *volume;
    CO_TRY(const auto driver, find_driver(record.driver));
    co_return co_await driver->unmount(std::move(record));
  }
  if (!needs_mount(*volume)) co_return Result<>{};
  co_return co_await devices_.unmount(*volume);
}

Result<> Volumes::forget(const std::string& name) {
  const auto it = volumes_.find(name);
  if (it == volumes_.end()) return {};
  TRYV(db_.erase("volume", name));
  events_.publish("volume", "destroy", name, {{"driver", it->second.driver}});
  mounted_.erase(name);
  volumes_.erase(it);
  return {};
}

// As in Docker, a forced removal drops the record of a volume whose plugin is missing.
Task<Result<>> Volumes::remove_with_driver(Volume volume, bool force) {
  const auto driver = find_driver(volume.driver);
  if (!driver && !force) co_return fail(wrap("remove " + volume.name, driver.error()));
  if (driver)
    if (auto removed = co_await (*driver)->remove(volume);
        !removed && !(force && removed.error().is(kPluginMissing)))
      co_return fail(wrap("remove " + volume.name, removed.error()));
  co_return forget(volume.name);
}

Task<Result<>> Volumes::remove(std::string name, bool force) {
  if (!volumes_.contains(name)) {
    if (force) co_return Result<>{};
    co_return fail(Code::kNotFound, "get " + name + ": no such volume");
  }
  if (const Volume& volume = volumes_.at(name); !is_local(volume))
    co_return co_await remove_with_driver(volume, force);
  if (locked_.contains(name)) co_return being_copied(name);
  // A device that is still mounted in the directory would otherwise lose its data.
  CO_TRYV(co_await unmount(name));
  // A size of 0 removes the quota.
  if (const auto it = volumes_.find(name); it != volumes_.end() && it->second.options.contains("size"))
    (void)set_quota_(it->second.mountpoint, 0);
  // The directory is renamed to an unused removal name before the record is erased; see kRemovalPrefix.
  std::string dir;
  for (int n = 0; dir.empty() || files_.exists(dir); ++n)
    dir = dir_ + "/" + kRemovalPrefix + name + ":" + std::to_string(n);
  if (auto renamed = files_.rename(dir_ + "/" + name, dir);
      !renamed && renamed.error().code != Code::kNotFound)
    co_return renamed;
  if (auto erased = db_.erase("volume", name); !erased) {
    (void)files_.rename(dir, dir_ + "/" + name);  // otherwise the next daemon completes the removal
    co_return erased;
  }
  if (volumes_.erase(name) == 0) co_return Result<>{};  // a concurrent removal was faster
  changed.emit(name);
  auto work = [this, dir] { return files_.remove_tree(dir); };
  auto removed = co_await blocking(loop_, work, Lane::kLong);
  events_.publish("volume", "destroy", name, {{"driver", "local"}});
  co_return removed;
}

}  // namespace panal
