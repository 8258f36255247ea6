#include "project/state/survey.h"

#include <algorithm>

#include "base/path.h"
#include "compose/spec/scalars.h"
#include "project/model/requests.h"

namespace panal::project {

// The engine creates the sources of mounts there while the disk is absent.
static constexpr size_t kMaxEntriesInMountPoint = 200;

const Container* HomeState::find_last_run(const std::string& service) const {
  const Container* newest = nullptr;
  if (containers.contains(service))
    newest = &*std::ranges::max_element(containers.at(service), {}, &Container::started);
  const bool has_run = newest && newest->started != WallTime();
  return !has_run && last_runs.contains(service) ? &last_runs.at(service) : newest;
}

std::set<std::string> HomeState::list_mounted_paths() const {
  std::set<std::string> paths;
  const auto add = [&](const std::string& service) {
    for (const auto& [target, mount] : find_last_run(service)->sources)
      if (mount.is_path()) paths.insert(mount.source);
  };
  for (const auto& [service, replicas] : containers) add(service);
  for (const auto& [service, record] : last_runs) add(service);
  return paths;
}

bool is_directory_gone(const Disk& disk, const HomeState& home) {
  const auto exists = [&disk](const std::string& path) { return disk.exists(path); };
  if (!exists(home.directory)) return true;
  if (home.compose_files.empty() || std::ranges::any_of(home.compose_files, exists)) return false;
  // A deployment with a renamed Compose file replaces no container.
  const bool is_there = home.previous && !home.is_elsewhere && home.previous->directory == home.directory;
  return !is_there || std::ranges::none_of(home.previous->list_compose_files(), exists);
}

bool may_hold_data(const Disk& disk, const Mount& mount, const std::string& root) {
  if (!mount.is_writable || !mount.is_path()) return mount.is_writable;
  const FileStatus status = disk.target_status(mount.source);
  if (!root.empty() && is_within(mount.source, root)) return status.type != FileType::kOther;
  const auto is_in = [&mount](const char* path) { return is_within(mount.source, path); };
  return (status.is_directory() || !status.exists()) && mount.source != "/" && mount.source != "/tmp" &&
         std::ranges::none_of(std::array{"/dev", "/proc", "/run", "/sys", "/var/run", "/etc", "/lib"}, is_in);
}

bool may_be_unmounted(const Machine& machine, std::string path) {
  const Disk& disk = machine.disk;
  if (is_within(path, machine.data_root)) return false;
  while (path.size() > 1 && !disk.status(path).exists()) path = compose::parent_dir(path);
  if (!disk.exists(path)) return true;  // It is a link to nothing.
  const auto find_file = [](const std::string&, const FileStatus& status) {
    return status.is_directory() ? Disk::Walk::kEnter : Disk::Walk::kStop;
  };
  const bool is_mounted = disk.target_status(path).device != disk.target_status(path + "/..").device;
  return !is_mounted && disk.walk(path, kMaxEntriesInMountPoint, find_file);
}

static Result<bool> has_remaining_data(const Machine& machine, const HomeState& home) {
  std::vector<Mounts> all;
  all.reserve(home.last_runs.size());
  for (const auto& [service, record] : home.last_runs) all.push_back(record.sources);
  if (home.previous) {
    for (const ResolvedService& service : home.previous->services)
      all.push_back(list_mounts(parse_request(service.request)));
    for (const auto& [service, data] : home.previous->swarm_data) all.push_back(data.mounts);
  }
  for (const Mounts& mounts : all)
    for (const auto& [target, mount] : mounts) {
      if (mount.source.empty() || !may_hold_data(machine.disk, mount, home.directory)) continue;
      TRY(const Json volume,
          mount.is_path() ? Json() : machine.engine.inspect(Resource::kVolume, mount.source));
      if (!volume.is_null()) return true;
      if (mount.is_path() && (machine.disk.exists(mount.source) || may_be_unmounted(machine, mount.source)))
        return true;
    }
  return false;
}

static Result<> read_runs(const Machine& machine, const Store& store, HomeState& home) {
  TRY(std::vector<Container> containers, machine.engine.list_containers(store.project()));
  for (Container& container : containers) home.containers[container.service].push_back(std::move(container));
  TRY(const auto records, store.read_last_runs());
  for (const auto& [service, text] : records)
    home.last_runs[service] = Container::decode(parse_request(text));
  return {};
}

// Compose replaces only the containers that differ, so the newest one knows where it was last run.
static void find_directory(const std::string& preferred, HomeState& home) {
  const Release* release = home.previous && !home.is_elsewhere ? &*home.previous : nullptr;
  const auto rank = [&](const Container& run) {
    const bool is_own =
        home.is_deployed && release ? release->find(run.service) != nullptr : run.directory == preferred;
    return std::tuple(is_own, run.started != WallTime(), !run.id.empty(), run.created, run.started);
  };
  const Container* newest = nullptr;
  const auto consider = [&](const Container& run) {
    if (!run.directory.empty() && (!newest || rank(run) > rank(*newest))) newest = &run;
  };
  for (const auto& [service, replicas] : home.containers) std::ranges::for_each(replicas, consider);
  for (const auto& [service, record] : home.last_runs) consider(record);

  if (newest && (std::get<0>(rank(*newest)) || !release || !home.is_deployed)) {
    home.directory = newest->directory;
    home.compose_files = newest->compose_files;
    home.env_files = newest->env_files;
  } else if (release) {
    home.directory = release->directory;
    home.compose_files = release->list_compose_files();
  } else {
    home.directory = home.ledger.directory;
  }
}

// 0.22 has moved a directory without its containers' labels, and has kept no record of the env files that it
// wrote.
static void complete_earlier_state(const Disk& disk, const Store& store, HomeState& home) {
  if (is_directory_gone(disk, home) && disk.exists(home.ledger.directory)) {
    home.directory = home.ledger.directory;
    home.compose_files = relocate(*home.previous, home.directory, {}).list_compose_files();
  }
  for (const auto& [path, content] : home.previous->inputs.contents)
    if (const std::string version = disk.read_version(path);
        !version.empty() && store.has_content(digest_of(version)))
      home.ledger.files.try_emplace(path, version);
}

Result<HomeState> survey_home(const Machine& machine, const Store& store, const HomeRelease& current,
                              bool is_elsewhere, const std::string& preferred_directory) {
  HomeState home{.is_deployed = !current.content.empty(), .is_elsewhere = is_elsewhere};
  TRY(home.ledger, store.read_ledger());
  TRYV(read_runs(machine, store, home));
  TRY(const HomeRelease stored, home.is_deployed ? current : store.read_last_release());
  if (!stored.content.empty()) {
    TRY(home.previous, read_release_or_inputs(stored));
  }
  find_directory(preferred_directory, home);
  if (home.is_deployed && !is_elsewhere && !home.previous->is_resolved)
    complete_earlier_state(machine.disk, store, home);
  if (home.previous && home.previous->is_resolved)
    for (const auto& [path, file] : store.read_manifest(home.previous->manifest).value_or(Manifest()))
      if (home.ledger.files.contains(path))
        home.ledger.files.at(path).is_sent = !file.is_env && !file.is_observed;
  if (home.previous && !is_elsewhere)
    home.previous = relocate(std::move(*home.previous), home.directory, home.list_mounted_paths());
  if (home.is_deployed || !home.containers.empty()) return home;

  TRY(const bool has_data, has_remaining_data(machine, home));
  if (!has_data) home = {.ledger = std::move(home.ledger), .directory = home.directory};
  return home;
}

static std::multiset<std::string> list_loaded_contents(const Release& release) {
  std::multiset<std::string> contents;
  for (const auto& [path, content] : release.inputs.contents) contents.insert(content);
  return contents;
}

static bool has_same_sender(const Store& other, const Release& release, const std::string& copy) {
  const HomeRelease last = copy.empty() ? HomeRelease() : other.read_last_release().value_or(HomeRelease());
  const std::string earlier = decode_json<ReleaseOrigin>(last.origin).value_or(ReleaseOrigin()).copy;
  if (earlier.empty() || split(earlier, ':').front() != split(copy, ':').front()) return false;
  return earlier == copy || list_loaded_contents(decode_json<Release>(last.content).value_or(Release())) ==
                                list_loaded_contents(release);
}

Result<> find_predecessor(const Machine& machine, const Store& store, const Release& release,
                          const std::string& copy, HomeState& home) {
  for (const Store& other : store.list_others()) {
    const std::string directory = other.read_directory().value_or("");
    const auto has_compose_file = [&](const std::string& path) {
      return machine.disk.exists(directory + path.substr(path.rfind('/')));
    };
    const bool is_same_source = directory == release.directory || has_same_sender(other, release, copy);
    const auto has_run_elsewhere = [&directory](const auto& entry) {
      return Container::decode(parse_request(entry.second)).directory != directory;
    };
    const bool is_in_its_place =
        !is_same_source && std::ranges::any_of(release.list_compose_files(), has_compose_file) &&
        std::ranges::none_of(other.read_last_runs().value_or(std::map<std::string, std::string>()),
                             has_run_elsewhere);
    if (directory.empty() || is_in_its_place) continue;
    TRY(HomeState found, survey_home(machine, other, {}));
    const bool is_beside = is_same_source || found.directory == release.directory;
    if (!is_beside && !is_directory_gone(machine.disk, found)) continue;
    std::map<std::string, Container> runs;
    for (const ResolvedService& service : release.services)
      if (const Container* run = found.find_last_run(service.name)) runs[service.name] = *run;
    const auto inode = found.ledger.inodes.find(found.directory);
    const bool is_renamed = inode != found.ledger.inodes.end() &&
                            inode->second == machine.disk.target_status(release.directory).inode;
    // A new directory may get the inode of a deleted one.
    const size_t needed = is_beside ? 1 : (release.services.size() + (is_renamed ? 1 : 2)) / 2;
    if (runs.empty() || runs.size() < needed) continue;
    home.predecessor = other.project();
    home.predecessor_runs = std::move(runs);
    break;
  }
  return {};
}

}  // namespace panal::project
