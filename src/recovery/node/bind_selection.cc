#include "recovery/node/bind_selection.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/path.h"
#include "recovery/node/standalone.h"

namespace panal {
namespace {

bool is_within_any(const std::string& path, std::initializer_list<std::string> directories) {
  return std::ranges::any_of(directories, [&path](const std::string& dir) { return is_within(path, dir); });
}

// A stack does not record the directory of its file, so a relative entry matches the end of a source there.
bool entry_names_mount(const std::string& entry, const Container& container, const MountPoint& mount,
                       const std::string& source) {
  const std::string path = clean_absolute_path(entry);
  if (path == source || path == clean_absolute_path(mount.source) ||
      path == clean_absolute_path(mount.destination) || entry == mount.name)
    return true;
  if (!entry.starts_with('.')) return false;
  const std::string base = label_value(container.config.labels, "com.docker.compose.project.working_dir");
  if (container.managed_by_swarm || base.empty()) return mount.rw && source.ends_with(path);
  return source == clean_absolute_path(base + "/" + entry);
}

class BindSelector {
 public:
  BindSelector(const BackupEngine& engine, const MountUsers& users, const NodeRequest& request)
      : engine_(engine), users_(users), request_(request) {}

  void add(const Container& container) {
    std::set<std::string> entries;
    for (const std::string& entry : split(users_.label_of(container, kBackupBindsLabel), ','))
      if (!trim(entry).empty()) entries.emplace(trim(entry));

    if (has_setup_files(engine_.containers, container))
      report(container, fmt::format("the files that were copied into {} before its start: keep their source, "
                                    "such as its Compose file",
                                    owner_of(container)));
    std::set<std::string> unmatched = entries;
    for (const MountPoint& mount : container.mounts) {
      const Volume* volume =
          mount.type == "volume" ? engine_.volumes.find(mount.name).value_or(nullptr) : nullptr;
      const std::string source = volume || mount.type == "bind" ? host_path_of(mount, engine_.volumes) : "";
      const auto names_mount = [&](const std::string& entry) {
        return entry_names_mount(entry, container, mount, source);
      };
      std::erase_if(unmatched, names_mount);
      if (volume && volume->anonymous)
        report(container, fmt::format("the anonymous volume at {} in {}: give it a name", mount.destination,
                                      owner_of(container)));
      else if (!source.empty())
        add_path(container, mount, source, std::ranges::any_of(entries, names_mount));
    }
    for (const std::string& entry : unmatched)
      report(container, fmt::format("{} in the label {} of {}: no mount has this source or target", entry,
                                    kBackupBindsLabel, owner_of(container)));
  }

  BindSelection finish() {
    include_sent_files();
    for (auto& [name, inclusion] : selection_.included) inclusion.is_writable = writable_.contains(name);
    return std::move(selection_);
  }

 private:
  // No person keeps these files on this machine, and the containers cannot start without them. They must not
  // bring along any data that the settings leave out.
  void include_sent_files() {
    for (const std::string& path : read_only_project_paths_) {
      const auto overlaps = [&path](const std::string& other) {
        return is_within(path, other) || is_within(other, path);
      };
      if (std::ranges::any_of(writable_project_paths_, overlaps)) continue;
      selection_.included[path].is_labeled = true;
      selection_.left_out.erase(path);
    }
  }

  static bool is_ended_task(const Container& container) {
    return container.managed_by_swarm && !is_up(container.state.phase);
  }

  static std::string owner_of(const Container& container) {
    if (!container.managed_by_swarm) return "container " + clean_path(container.name);
    return "service " + label_value(container.config.labels, "com.docker.swarm.service.name");
  }

  void report(const Container& container, std::string line) {
    if (!is_ended_task(container)) selection_.uncovered.insert(std::move(line));
  }

  void add_path(const Container& container, const MountPoint& mount, const std::string& source,
                bool is_labeled) {
    const std::string& name = mount.type == "bind" ? source : mount.name;
    const auto line = [&](std::string_view reason) {
      return fmt::format("{} {} of {}: {}", mount.type == "bind" ? "bind mount" : "volume", name,
                         owner_of(container), reason);
    };
    if (mount.rw) writable_.insert(name);
    if (is_in_project_directory(engine_, source) && (mount.rw || mount.type == "bind"))
      (mount.rw ? writable_project_paths_ : read_only_project_paths_).insert(source);
    const bool has_data_root = source != engine_.data_root && is_within(engine_.data_root, source);
    // The upload refuses a directory above the data root, which makes the backup partial.
    if (is_labeled && (has_data_root ? !is_ended_task(container) : !is_system_path(source))) {
      selection_.included[name].is_labeled = true;
    } else if (has_data_root) {
      if (source != "/") report(container, line("it contains Panal's own directory"));
    } else if (is_system_path(source) || is_host_facility(source)) {
      if (is_labeled || (mount.rw && is_within_any(source, {engine_.data_root, "/var/lib/docker"})))
        report(container, line("it is a system path"));
    } else if (overlaps_target(source)) {
      report(container, line("it has the backups themselves"));
    } else if (request_.coverage.includes_binds && mount.rw) {
      selection_.included[name];
    } else if (!is_ended_task(container)) {
      selection_.left_out[name] = line(
          mount.rw
              ? fmt::format(
                    "the label {} does not list it; \"panal backup target --bind-mounts all\" includes it",
                    kBackupBindsLabel)
              : fmt::format("the label {} does not list it, and it is read-only", kBackupBindsLabel));
    }
  }

  bool overlaps_target(const std::string& path) const {
    const BackupTarget& target = request_.target;
    return target.is_directory() && (is_within(target.url, path) || is_within(path, target.url));
  }

  static bool is_host_facility(const std::string& path) {
    return is_within_any(path, {"/run/dbus", "/run/udev", "/run/user", "/run/systemd", "/tmp/.X11-unix",
                                "/lib/modules", "/usr/lib/modules"});
  }

  // Such a path has no data of the user's, or would give restic the swarm's keys.
  bool is_system_path(const std::string& path) const {
    if (is_in_project_directory(engine_, path)) return false;
    return is_within(engine_.exec_root, path) || path.starts_with("/run/docker") ||
           path.starts_with("/run/panal.") ||
           is_within_any(path, {engine_.data_root, engine_.exec_root, "/proc", "/sys", "/dev", "/var/run",
                                "/var/lib/docker", "/etc/localtime", "/etc/timezone"});
  }

  const BackupEngine& engine_;
  const MountUsers& users_;
  const NodeRequest& request_;
  BindSelection selection_;
  std::set<std::string> writable_, writable_project_paths_, read_only_project_paths_;
};

}  // namespace

bool is_in_project_directory(const BackupEngine& engine, const std::string& path) {
  return path.starts_with(engine.data_root + "/projects/");
}

bool is_workload(const Container& container) { return !container.is_build_step && !container.is_system; }

BindSelection select_binds(const BackupEngine& engine, const MountUsers& users, const NodeRequest& request) {
  BindSelector selector(engine, users, request);
  for (const auto& [id, live] : engine.containers.all())
    if (is_workload(live->record)) selector.add(live->record);
  return selector.finish();
}

}  // namespace panal
