// Describes one name in a volume: a directory, a regular file, a symlink, a FIFO or a device. Manifests,
// replication streams and journals all hold these entries.
#pragma once
#include <sys/stat.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "filetree/record.h"

namespace panal {

struct FileTime {
  int64_t seconds = 0;
  uint32_t nanoseconds = 0;
  auto operator<=>(const FileTime&) const = default;
};

// Names and values, sorted by name. ACLs are the attributes system.posix_acl_access and _default.
using Xattrs = std::vector<std::pair<std::string, std::string>>;

struct FileEntry {
  std::string path;   // Relative to the volume, as in "a/b". The root is "".
  uint32_t mode = 0;  // The type and the permissions, as in st_mode.
  uint32_t uid = 0, gid = 0;
  FileTime atime, mtime;
  int64_t size = 0;     // Of a regular file.
  uint64_t device = 0;  // Of a character or block device.
  std::string link_target;
  Xattrs xattrs;

  // The remaining fields only have a meaning on the node that has the file.
  uint64_t inode = 0;  // Hard links have the same.
  FileTime ctime;
  // In a snapshot, the path of a regular file's clone below the content directory. The same path in two
  // snapshots means the same data.
  std::string content;

  bool is_directory() const { return S_ISDIR(mode); }
  bool is_regular() const { return S_ISREG(mode); }
  uint32_t type() const { return mode & S_IFMT; }
  bool operator==(const FileEntry&) const = default;
};

// Compares everything that a copy preserves, except for the path, the data and the access time.
bool has_same_metadata(const FileEntry& a, const FileEntry& b);

// The order of manifests: depth first, with the names in a directory sorted by their bytes.
bool path_precedes(std::string_view a, std::string_view b);
// Returns whether `path` is inside `directory`, at any depth.
bool is_below(std::string_view path, std::string_view directory);
// Accepts the root, and names that are joined by single slashes. It rejects ".", ".." and NUL.
bool is_valid_entry_path(std::string_view path);

void write_entry(FieldWriter& fields, const FileEntry& entry);
// Fails the reader unless the path, the type and all numbers are valid.
FileEntry read_entry(FieldReader& fields);

}  // namespace panal
