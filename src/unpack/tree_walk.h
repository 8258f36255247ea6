// Functions for walking a container's files. The tree may change during a walk, so an entry that disappears
// or changes its type is skipped.
#pragma once
#include <sys/stat.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/fd.h"

namespace panal {

struct ListedEntry {
  std::string name;
  // No other file type is reported, because overlayfs may list a whiteout that does not exist. The member is
  // false if the file system does not provide types.
  bool is_regular_file = false;
};
// Returns the entries of an open directory, sorted by name.
Result<std::vector<ListedEntry>> list_entries(int dir);
// Returns the sorted names in an open directory.
Result<std::vector<std::string>> list_names(int dir);
// Opens a regular file or directory without following a symlink, and refreshes `info`. The descriptor is
// invalid if the entry no longer has the type in `info`.
Result<Fd> open_entry(int dir, const std::string& name, struct stat& info);
// Returns an extended attribute, or "" if it is not set.
std::string read_attribute(int fd, const char* name);

// Returns the extended attributes that images preserve, security.capability and user.*, sorted by name. It
// omits empty attributes and those of overlayfs.
std::vector<std::pair<std::string, std::string>> read_preserved_attributes(int fd);
bool is_preserved_attribute(const std::string& name);
// Returns the target of a symlink, or nullopt if `name` is not one.
std::optional<std::string> read_link_target(int dir, const std::string& name);

}  // namespace panal
