// Reads the host's files for decisions about data. A failed read never counts as an empty result.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal::migration {

// A directory that does not exist has no names.
Result<std::set<std::string>> read_names(const std::string& directory);
// Returns false only if the name is known not to exist. It does not follow a symlink.
bool may_exist(const std::string& path);
// Returns false for a symlink to a directory.
bool is_real_directory(const std::string& path);
bool is_same_inode(const std::string& first, const std::string& second);
// Whether the path is anything other than missing or an empty directory.
Result<bool> has_data(const std::string& path);
// Returns the real path of each symlink that an absolute path leads through, and lastly that of its target,
// which need not exist.
std::vector<std::string> trace_path(const std::string& path);
// Like trace_path(), but names a file in one of these real directories by that directory's path, even if
// `path` reaches it through another mount of the same file system.
std::vector<std::string> trace_path_into(const std::string& path,
                                         const std::vector<std::string>& directories);

}  // namespace panal::migration
