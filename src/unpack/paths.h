// Path manipulation for archive entries and the Engine API's archive endpoints. These functions do not access
// the file system.
#pragma once
#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/file_mode.h"
#include "base/result.h"

namespace panal {

// Returns a clean absolute path. A trailing "/" or "/." is kept, because it states that the path is a
// directory.
std::string absolute_path(const std::string& path);
// Returns the last component: "/" for "/", "." for "/etc/." and "etc" for "/etc/".
std::string base_name(const std::string& path);
// Cleans the name of an archive entry relative to the extraction directory, which is "". Returns nullopt if
// the name escapes it.
std::optional<std::string> confined_path(const std::string& name);
// Resolves all symlinks in `path` as a chrooted process would, and returns a clean relative path. `read_link`
// returns the target of a symlink, or nullopt for anything else. Missing components are treated as
// directories.
Result<std::string> follow_links(
    const std::string& path,
    const std::function<std::optional<std::string>(const std::string& prefix)>& read_link);
// Returns "a/b" for "a/b/c", and "" for "a".
std::string parent_dir(const std::string& path);
// Joins "a" and "b" to "a/b". If one of them is empty, returns the other.
std::string join_relative(const std::string& dir, const std::string& name);

}  // namespace panal
