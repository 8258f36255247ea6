// Opens files below a root directory that an untrusted process may be modifying concurrently. Paths resolve
// as they would in a chroot, so nothing outside the root is reachable.
#pragma once
#include <cstdint>
#include <string>

#include "base/fd.h"

namespace panal {

// Calls openat2 with the given RESOLVE_* flags, and sets errno on failure. Retries on EAGAIN, which the
// kernel returns if a concurrent rename races with the lookup of "..".
Fd open_resolved(int dir, const std::string& path, uint64_t flags, uint64_t resolve);
// Returns an O_PATH descriptor of a directory on the host, for use as `root` in the functions below.
Result<Fd> open_root(const std::string& path);
// Opens `path` below the directory `root`. Neither a symlink nor ".." can escape it.
Result<Fd> open_in_root(int root, const std::string& path, uint64_t flags);
// Opens a regular file for reading. Other file types are rejected before they are opened, because opening a
// device can have side effects.
Result<Fd> open_file_in_root(int root, const std::string& path);
// Creates a directory and its parents, including the targets of dangling symlinks. Returns an O_PATH
// descriptor.
Result<Fd> make_dirs_in_root(int root, const std::string& path);

}  // namespace panal
