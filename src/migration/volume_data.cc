#include "migration/volume_data.h"

#include <sys/mount.h>

#include <filesystem>

#include "base/text.h"
#include "migration/docker_state.h"
#include "migration/files.h"
#include "migration/host.h"
#include "migration/old_copies.h"
#include "migration/report.h"

namespace panal::migration {

static std::string panal_data(const Journal& journal, const std::string& volume) {
  return journal.data_root + "/volumes/" + volume + "/_data";
}

static std::string empty_volume_copy(const Journal& journal, const std::string& volume) {
  return journal.staging_dir() + "/empty-volumes/" + volume;
}

// Gives an empty or missing directory the owner, mode and attributes that the volume had in Docker.
static Result<> restore_empty_volume(const Journal& journal, const std::string& volume,
                                     const std::string& data) {
  const std::string copy = empty_volume_copy(journal, volume);
  if (!exists(copy)) return {};
  TRY(const bool is_filled, has_data(data));
  return is_filled ? Result<>{} : TreeCopy(copy, data, TreeCopy::Kind::kVolume).run();
}

// Replaces an empty directory.
static Result<> move_data(const std::string& from, const std::string& to) {
  TRYV(make_dirs(std::filesystem::path(to).parent_path(), 0701));
  ::rmdir(to.c_str());  // The rename reports a directory that is not empty.
  return rename_path(from, to);
}

Result<> VolumeMover::copy_ahead(const std::string& volume) {
  if (journal_.copied_volumes.insert(volume).second) TRYV(journal_.save());
  TRYV(make_dirs(journal_.data_root + "/volumes/" + volume, 0701));
  const auto copy = copies_.try_emplace(volume, docker_volume_data(journal_, volume),
                                        panal_data(journal_, volume), TreeCopy::Kind::kVolume);
  return copy.first->second.run();
}

// Such a mount would keep a rename from working. It stays if a file system with data would vanish with it,
// and the data is then copied.
static void unmount_docker_root(const Journal& journal) {
  const std::string& root = journal.docker_root;
  const auto is_on_root = [&](const std::string& volume) {
    return is_same_mount(journal.docker_dir("volumes") + "/" + volume, root);
  };
  if (is_mounted_on_itself(root) && is_same_mount(journal.docker_dir("containers"), root) && is_on_root("") &&
      std::ranges::all_of(journal.volumes, is_on_root))
    ::umount2(root.c_str(), MNT_DETACH);
}

static int64_t wall_clock_ns() {
  return std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
}

Result<> VolumeMover::move_to_panal() {
  // The last pass of a copy may miss what another program writes meanwhile.
  journal_.switch_time_ns = wall_clock_ns();
  unmount_docker_root(journal_);
  TRYV(make_dirs(journal_.data_root + "/volumes", 0711));
  for (const std::string& volume : journal_.volumes) {
    const std::string source = docker_volume_data(journal_, volume);
    if (!may_exist(source)) continue;
    TRY(const bool is_filled, has_data(source));
    if (!is_filled)
      TRYV(TreeCopy(source, empty_volume_copy(journal_, volume), TreeCopy::Kind::kVolume).run());
    auto moved = copies_.contains(volume) ? fail(Code::kUnsupported, "")
                                          : move_data(source, panal_data(journal_, volume));
    if (!moved && moved.error().code == Code::kUnsupported) moved = copy_ahead(volume);
    TRYV(about("volume", volume, moved));
  }
  if (!copies_.empty()) TRYV(sync_file_system(journal_.data_root));
  return set_docker_state_aside(journal_);
}

Result<> VolumeMover::restore_empty_volumes() const {
  for (const std::string& volume : journal_.volumes)
    TRYV(restore_empty_volume(journal_, volume, panal_data(journal_, volume)));
  return {};
}

static bool is_mounted_device(const std::string& data) {
  return is_real_directory(data) && !is_same_mount(data, data + "/..");
}

static Result<> return_volume(const Journal& journal, const std::string& volume) {
  const std::string source = panal_data(journal, volume), target = docker_volume_data(journal, volume);
  const auto copy_to = [&source](const std::string& path) {
    return TreeCopy(source, path, TreeCopy::Kind::kVolume).run();
  };
  if (journal.copied_volumes.contains(volume))
    return journal.has_served && may_exist(source) ? copy_to(target) : Result<>{};
  TRY(const bool has_source_data, has_data(source));
  TRY(const bool has_target_data, has_data(target));
  // Panal creates an empty directory for a volume that has already moved back.
  if (!may_exist(source) || (!has_source_data && may_exist(target))) return {};
  if (is_mounted_device(source)) return {};
  const std::string partial = target + ".partial";
  if (has_target_data && !exists(source + ".copied"))
    return fail(Code::kConflict, "both " + source + " and " + target + " have data: move one of them away");
  if (has_target_data) return {};
  const auto moved = move_data(source, target);
  if (moved || moved.error().code != Code::kUnsupported) return moved;
  TRYV(copy_to(partial));
  TRYV(sync_file_system(partial));
  TRYV(write_file_atomic(source + ".copied", ""));
  return move_data(partial, target);
}

Result<> check_data_root(const Journal& journal) {
  if (!journal.has_stopped || exists(journal.staging_dir())) return {};
  return fail(Code::kUnavailable,
              journal.data_root +
                  " does not have the volumes: mount its file system. If it is lost, 'panal migrate back "
                  "--use-old-copies' returns with the data that Docker still has");
}

Result<> check_docker_root(const Journal& journal) {
  if (!journal.has_stopped || exists(journal.docker_dir("volumes") + "/metadata.db")) return {};
  return fail(Code::kUnavailable,
              journal.docker_root + " does not have Docker's data: mount its file system");
}

// Omits those that the daemon is removing.
static Result<std::set<std::string>> list_panal_volumes(const Journal& journal) {
  TRY(auto volumes, read_names(journal.data_root + "/volumes"));
  std::erase_if(volumes, [](const std::string& volume) { return volume.starts_with('.'); });
  return volumes;
}

// A writable bind mount below /var/lib/docker/volumes can put files beside a volume's data.
static Result<std::vector<std::string>> find_stray_files(const Journal& journal, const std::string& volume) {
  const std::string directory = journal.data_root + "/volumes/" + volume;
  if (!is_real_directory(directory)) return std::vector{directory};
  std::vector<std::string> paths;
  TRY(const auto names, read_names(directory));
  for (const std::string& name : names) {
    if (name == "_data" || name.starts_with("_data.copied")) continue;
    TRY(const bool is_filled, has_data(directory + "/" + name));
    if (is_filled) paths.push_back(directory + "/" + name);
  }
  return paths;
}

Result<std::vector<std::string>> find_conflicts(const Journal& journal,
                                                const std::set<std::string>& used_paths) {
  std::vector<std::string> conflicts;
  TRY(const auto changed_copies, find_changed_copies(journal));
  for (const ChangedCopy& copy : changed_copies)
    conflicts.push_back("Docker's old copy of the volume " + copy.volume +
                        " has changed since the migration, as in " + to_utf8(copy.example) + ": move " +
                        copy.directory + " away, and Docker gets Panal's data");
  TRY(const auto volumes, list_panal_volumes(journal));
  for (const std::string& volume : volumes) {
    TRY(const auto strays, find_stray_files(journal, volume));
    if (!strays.empty())
      conflicts.push_back("Docker would not get these files, which belong to no volume: move " +
                          summarize_names(strays) + " to another directory");
    const std::string target = docker_volume_data(journal, volume);
    TRY(const bool has_source_data, has_data(panal_data(journal, volume)));
    TRY(const bool has_target_data, has_data(target));
    if (journal.copied_volumes.contains(volume)) {
      for (const std::string& path : used_paths)
        if (is_within(path, journal.docker_dir("volumes") + "/" + volume + "/_data") ||
            is_within(path, target))
          conflicts.push_back("the volume " + volume + " would overwrite " + path +
                              ": save that directory, and remove the container or volume that mounts it");
    } else if (has_source_data && has_target_data) {
      conflicts.push_back("Docker has other data in its volume " + volume + ": move " + target +
                          " away, and Docker gets Panal's data");
    }
  }
  return conflicts;
}

Result<> check_space_for_rollback(const Journal& journal) {
  constexpr int64_t kMarginBytes = 16 << 20;
  const std::string directory = journal.docker_dir("volumes");
  std::map<std::string, int64_t> growth;  // by file system
  TRY(const auto volumes, list_panal_volumes(journal));
  for (const std::string& volume : volumes) {
    const std::string source = panal_data(journal, volume), target = docker_volume_data(journal, volume);
    if (is_real_directory(source) && !is_mounted_device(source) && !is_same_mount(source, target))
      growth[is_same_mount(target, directory) ? directory : target] +=
          std::max<int64_t>(0, tree_bytes(source) - tree_bytes(target));
  }
  for (const auto& [path, bytes] : growth)
    if (const int64_t available = free_bytes_at(path); bytes + kMarginBytes > available)
      return fail(Code::kUnavailable, "the volumes need another " +
                                          human_size(static_cast<double>(bytes + kMarginBytes)) + " in " +
                                          path + ", which has " + human_size(static_cast<double>(available)) +
                                          " free: free space there, or move data out of the volumes");
  return {};
}

Result<> VolumeMover::take_back(const std::string& volume) {
  const std::string source = docker_volume_data(journal_, volume), target = panal_data(journal_, volume);
  TRYV(remove_tree(source + ".partial"));
  if (exists(target + ".copied")) {
    journal_.copied_volumes.insert(volume);
    TRYV(journal_.save());
    TRYV(remove_tree(target + ".copied"));
  }
  if (!may_exist(source) || is_mounted_device(source)) return {};
  if (journal_.copied_volumes.contains(volume)) return journal_.has_served ? Result<>{} : copy_ahead(volume);
  if (may_exist(target)) {
    TRY(const bool has_source_data, has_data(source));
    TRY(const bool has_target_data, has_data(target));
    if (has_target_data || !has_source_data || journal_.skipped.contains("volume/" + volume)) return {};
  }
  const auto moved = move_data(source, target);
  return !moved && moved.error().code == Code::kUnsupported ? copy_ahead(volume) : moved;
}

// A volume's directory stays in the data root until the rollback is complete.
Result<> VolumeMover::move_to_panal_again() {
  TRYV(check_data_root(journal_));
  unmount_docker_root(journal_);
  TRYV(check_docker_root(journal_));
  journal_.switch_time_ns = wall_clock_ns();
  TRY(const auto volumes, list_panal_volumes(journal_));
  for (const std::string& volume : volumes) TRYV(about("volume", volume, take_back(volume)));
  TRYV(set_docker_state_aside(journal_));
  TRYV(sync_file_system(journal_.docker_root));
  return sync_file_system(journal_.data_root);
}

Result<> move_volumes_to_docker(const Journal& journal) {
  TRYV(check_docker_root(journal));
  TRYV(restore_docker_state(journal));
  if (!journal.has_stopped) return {};
  // A daemon that has lost its data root starts a new one, whose volumes must not replace Docker's.
  if (check_data_root(journal)) {
    TRY(const auto volumes, list_panal_volumes(journal));
    for (const std::string& volume : volumes) TRYV(about("volume", volume, return_volume(journal, volume)));
  }
  TRYV(make_dirs(journal.docker_dir("volumes"), 0701));
  // Docker still knows a volume that was removed in Panal.
  for (const std::string& volume : journal.volumes)
    if (const std::string data = docker_volume_data(journal, volume); !may_exist(data)) {
      TRYV(make_dirs(data, 0755));
      TRYV(restore_empty_volume(journal, volume, data));
    }
  return sync_file_system(journal.docker_dir("volumes"));
}

Result<> remove_returned_volumes(const Journal& journal) {
  TRY(const auto volumes, read_names(journal.data_root + "/volumes"));
  for (const std::string& volume : volumes) {
    const std::string data = panal_data(journal, volume);
    TRY(const auto strays, find_stray_files(journal, volume));
    TRY(const bool is_filled, has_data(data));
    if (strays.empty() && (!is_filled || journal.copied_volumes.contains(volume) || exists(data + ".copied")))
      TRYV(remove_tree(journal.data_root + "/volumes/" + volume));
  }
  return {};
}

}  // namespace panal::migration
