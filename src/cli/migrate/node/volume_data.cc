#include "cli/migrate/node/volume_data.h"

#include <sys/mount.h>

#include <filesystem>

#include "cli/migrate/node/host.h"

namespace panal::cli::migrate {

static constexpr std::array kViewDirectories = {"containers", "volumes"};

static std::string docker_data(const Journal& journal, const std::string& volume) {
  return journal.docker_dir("volumes") + "/" + volume + "/_data";
}

static std::string panal_data(const Journal& journal, const std::string& volume) {
  return journal.data_root + "/volumes/" + volume + "/_data";
}

static bool is_present(const std::string& path) { return exists(path) || std::filesystem::is_symlink(path); }

// A symlink leads to data elsewhere.
static bool has_data(const std::string& path) {
  return std::filesystem::is_symlink(path) || !list_dir(path).empty();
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
  const auto copy = copies_.try_emplace(volume, docker_data(journal_, volume), panal_data(journal_, volume),
                                        TreeCopy::Kind::kVolume);
  return copy.first->second.run();
}

// Such a mount would keep a rename from working. If it stays, the data is copied.
static void unmount_docker_root(const Journal& journal) {
  if (is_mounted_on_itself(journal.docker_root)) ::umount2(journal.docker_root.c_str(), MNT_DETACH);
}

Result<> VolumeMover::move_to_panal() {
  unmount_docker_root(journal_);
  TRYV(make_dirs(journal_.data_root + "/volumes", 0711));
  for (const std::string& volume : journal_.volumes) {
    const std::string source = docker_data(journal_, volume);
    if (!is_present(source)) continue;
    auto moved = copies_.contains(volume) ? fail(Code::kUnsupported, "")
                                          : move_data(source, panal_data(journal_, volume));
    if (!moved && moved.error().code == Code::kUnsupported) moved = copy_ahead(volume);
    TRYV(about("volume", volume, moved));
  }
  if (!copies_.empty()) TRYV(sync_file_system(journal_.data_root));
  if (!journal_.has_views) return {};
  TRYV(make_dirs(journal_.set_aside_dir()));
  for (const std::string name : kViewDirectories)
    TRYV(rename_path(journal_.docker_root + "/" + name, journal_.set_aside_dir() + "/" + name));
  return {};
}

static Result<> restore_docker_directories(const Journal& journal) {
  for (const std::string name : kViewDirectories) {
    const std::string original = journal.docker_root + "/" + name;
    if (journal.docker_dir(name) == original) continue;
    // A bind mount creates its source if the view is missing.
    if (has_data(original))
      TRYV(rename_path(original, original + ".panal-" + std::to_string(::time(nullptr))));
    TRYV(rename_path(journal.docker_dir(name), original));
  }
  ::rmdir(journal.set_aside_dir().c_str());
  return {};
}

static Result<> return_volume(const Journal& journal, const std::string& volume) {
  const std::string source = panal_data(journal, volume), target = docker_data(journal, volume);
  const auto copy_to = [&source](const std::string& path) {
    return TreeCopy(source, path, TreeCopy::Kind::kVolume).run();
  };
  if (journal.copied_volumes.contains(volume))
    return journal.has_served && is_present(source) ? copy_to(target) : Result<>{};
  // Panal creates an empty directory for a volume that has already moved back.
  if (!is_present(source) || (!has_data(source) && is_present(target))) return {};
  if (!is_same_mount(source, source + "/..") && !std::filesystem::is_symlink(source))
    return {};  // a mounted device
  const std::string partial = target + ".partial";
  if (has_data(target) && !exists(source + ".copied"))
    return fail(Code::kConflict, "both " + source + " and " + target + " have data: move one of them away");
  if (has_data(target)) return {};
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

std::vector<std::string> find_conflicts(const Journal& journal) {
  std::vector<std::string> conflicts;
  for (const std::string& volume : find_unmoved_volumes(journal))
    if (has_data(panal_data(journal, volume)))
      conflicts.push_back("Docker has other data in its volume " + volume +
                          ": remove Panal's volume, or move " + docker_data(journal, volume) + " away");
  return conflicts;
}

Result<> move_volumes_to_docker(const Journal& journal) {
  TRYV(restore_docker_directories(journal));
  if (!journal.has_stopped) return {};
  // A daemon that has lost its data root starts a new one, whose volumes must not replace Docker's.
  for (const std::string& volume :
       check_data_root(journal) ? list_dir(journal.data_root + "/volumes") : std::vector<std::string>{})
    if (!volume.starts_with('.')) TRYV(about("volume", volume, return_volume(journal, volume)));
  // Docker still knows a volume that was removed in Panal.
  for (const std::string& volume : journal.volumes)
    if (!is_present(docker_data(journal, volume))) TRYV(make_dirs(docker_data(journal, volume), 0755));
  return sync_file_system(journal.docker_dir("volumes"));
}

Result<> remove_returned_volumes(const Journal& journal) {
  for (const std::string& volume : list_dir(journal.data_root + "/volumes")) {
    const std::string data = panal_data(journal, volume);
    if (!has_data(data) || journal.copied_volumes.contains(volume) || exists(data + ".copied"))
      TRYV(remove_tree(journal.data_root + "/volumes/" + volume));
  }
  return {};
}

std::vector<std::string> find_unmoved_volumes(const Journal& journal) {
  std::vector<std::string> volumes = list_dir(journal.docker_dir("volumes"));
  std::erase_if(volumes, [&journal](const std::string& volume) {
    return journal.copied_volumes.contains(volume) || !has_data(docker_data(journal, volume));
  });
  return volumes;
}

}  // namespace panal::cli::migrate
