// Reads the labels that name some of a container's mounts.
#pragma once
#include <set>

#include "engine/volumes/volumes.h"
#include "model/labels.h"

namespace panal {

// The source of a confined bind mount is the granted directory above it.
std::string mounted_path(const MountPoint& mount);
// It is empty for a volume whose data is not in a directory of the user's.
std::string host_path_of(const MountPoint& mount, Volumes& volumes);
// Returns the name of the mount's item in a backup. It is empty for a mount that has none.
std::string item_name_of(const MountPoint& mount);

struct NamedMounts {
  std::set<std::string> items;                // by name
  std::map<std::string, std::string> errors;  // by the entry that has no effect
};

// For panal.backup.exclude and panal.backup.spool. They weaken the backups, so an entry applies only if it
// names exactly one item.
NamedMounts find_named_mounts(const std::string& list, const Container& container, Volumes& volumes);
// For panal.backup.binds. An entry applies to every mount that it may mean.
NamedMounts find_listed_binds(const std::string& list, const Container& container, Volumes& volumes);

}  // namespace panal
