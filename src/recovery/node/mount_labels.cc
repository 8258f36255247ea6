#include "recovery/node/mount_labels.h"

#include "base/path.h"
#include "base/text.h"
#include "model/backups.h"

namespace panal {

std::string mounted_path(const MountPoint& mount) {
  return clean_absolute_path(mount.source + "/" + mount.subpath);
}

std::string host_path_of(const MountPoint& mount, Volumes& volumes) {
  if (mount.type == "bind") return mounted_path(mount);
  const auto volume = volumes.find(mount.name);
  return volume && (*volume)->driver == "local" ? BackupItem{.options = (*volume)->options}.host_path() : "";
}

std::string item_name_of(const MountPoint& mount) {
  return mount.type == "bind" ? mounted_path(mount) : mount.type == "volume" ? mount.name : "";
}

// A stack does not record the directory of its file, so a relative entry matches the end of a source there.
static bool is_relative_source(const std::string& entry, const Container& container,
                               const std::string& source) {
  if (!entry.starts_with('.')) return false;
  const std::string base = label_value(container.config.labels, "com.docker.compose.project.working_dir");
  if (container.managed_by_swarm || base.empty()) return source.ends_with(clean_absolute_path(entry));
  return source == clean_absolute_path(base + "/" + entry);
}

static bool entry_names_mount(const std::string& entry, const Container& container, const MountPoint& mount,
                              const std::string& source) {
  if (entry.starts_with('/')) {
    const std::string path = clean_absolute_path(entry);
    return path == source || path == clean_absolute_path(mount.destination);
  }
  for (const char* key : {"com.docker.compose.project", "com.docker.stack.namespace"})
    if (mount.name == label_value(container.config.labels, key) + "_" + entry) return true;
  return entry == mount.name || is_relative_source(entry, container, source);
}

// A guess must not include a read-only mount, because the access rules check only exact paths.
static bool entry_may_mean_mount(const std::string& entry, const Container& container,
                                 const MountPoint& mount, const std::string& source) {
  const std::string path = clean_absolute_path(entry);
  const bool is_guess =
      container.managed_by_swarm ||
      label_value(container.config.labels, "com.docker.compose.project.working_dir").empty();
  return path == source || path == clean_absolute_path(mount.source) ||
         path == clean_absolute_path(mount.destination) || entry == mount.name ||
         ((mount.rw || !is_guess) && is_relative_source(entry, container, source));
}

// Returns the names of the items that each entry matches.
static std::map<std::string, std::set<std::string>> match_label_entries(const std::string& list,
                                                                        const Container& container,
                                                                        Volumes& volumes,
                                                                        decltype(entry_names_mount) matches) {
  std::map<std::string, std::set<std::string>> found;
  for (const std::string& entry : split(list, ','))
    if (!trim(entry).empty()) found[std::string(trim(entry))];
  for (auto& [entry, items] : found)
    for (const MountPoint& mount : container.mounts)
      if (std::string name = item_name_of(mount);
          !name.empty() && matches(entry, container, mount, host_path_of(mount, volumes)))
        items.insert(std::move(name));
  return found;
}

NamedMounts find_named_mounts(const std::string& list, const Container& container, Volumes& volumes) {
  NamedMounts named;
  for (auto& [entry, items] : match_label_entries(list, container, volumes, entry_names_mount)) {
    if (items.size() == 1)
      named.items.merge(items);
    else
      named.errors[entry] = items.empty() ? "no mount has this source, target or volume name"
                                          : "it matches several mounts, so it applies to none";
  }
  return named;
}

NamedMounts find_listed_binds(const std::string& list, const Container& container, Volumes& volumes) {
  NamedMounts named;
  for (auto& [entry, items] : match_label_entries(list, container, volumes, entry_may_mean_mount)) {
    if (items.empty()) named.errors[entry] = "no mount has this source or target";
    named.items.merge(items);
  }
  return named;
}

}  // namespace panal
