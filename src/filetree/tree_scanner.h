// Walks a directory that an untrusted process may be changing. It never follows a symlink, opens nothing but
// directories, and changes no access time of a file or directory. Entries that disappear during the walk
// are skipped, and by default so are sockets.
#pragma once
#include <functional>
#include <set>
#include <string>

#include "filetree/file_entry.h"

namespace panal {

// Receives each entry, which is `name` in the open directory `dir`. The name of the root is ".". `xattrs` and
// `link_target` are empty until read_entry_details() sets them. An error ends the walk.
using EntryVisitor = std::function<Result<>(FileEntry& entry, int dir, const std::string& name)>;
// Visits the entries in the order of manifests. It fails at a directory on another file system or subvolume.
Result<> scan_tree(int root, const EntryVisitor& visit);

struct ScanOptions {
  std::set<std::string> excluded = {};  // These paths are not accessed at all.
  bool includes_sockets = false;
  bool skips_other_devices = false;  // Otherwise, the scan fails at such a directory.
};
using StatVisitor =
    std::function<Result<>(FileEntry& entry, const struct stat& info, int dir, const std::string& name)>;
// Like scan_tree(), but starts at the file or directory `name` of `dir`, with which all paths begin.
Result<> scan_entry(int dir, const std::string& name, const ScanOptions& options, const StatVisitor& visit);

// Sets the fields that come from stat().
void set_stat_fields(FileEntry& entry, const struct stat& info);
// Reads `xattrs` and `link_target`. Fails with kNotFound if the entry has disappeared.
Result<> read_entry_details(FileEntry& entry, int dir, const std::string& name);
// Returns false for attributes that belong to the host or its file system, such as SELinux labels.
bool is_replicated_xattr(std::string_view name);

// Returns a path to `name` in the open directory `dir`, for system calls that have no *at() form. Without
// /proc, as in the single-threaded sandbox, it changes the working directory.
Result<std::string> path_in_directory(int dir, const std::string& name);
// Returns the names of the replicated attributes of a path, without following a symlink.
Result<std::vector<std::string>> list_xattrs(const std::string& path);

}  // namespace panal
