// Reads and writes the files of a project by their versions; see compose/deploy/file_plan.h.
#pragma once
#include <set>

#include "compose/deploy/file_plan.h"
#include "compose/deploy/placement.h"

namespace panal::home {

constexpr size_t kMaxFileBytes = 64 << 20;

// Returns an empty string if it is unknown.
std::string read_host_name();
// Returns a text that is equal for two processes only if both see the same directory.
std::string identify_directory(const std::string& path);
// Returns the nearest directory that has `.git`, or an empty string.
std::string find_repository_root(const std::string& directory);
// Whether the path is absent, or is a directory with nothing but placeholders.
bool has_no_data(const std::string& path);
// Git cannot track an empty directory, so people put such a file in it.
bool is_placeholder(const std::string& path);
// Returns 0 if the file cannot be examined.
int64_t read_modification_time(const std::string& path);

struct DiskFile {
  std::string version = {}, content = {};
};
// Follows no link at the end of the path. An empty directory counts as absent.
DiskFile read_disk_file(const std::string& path);

struct FileAccess {
  uint32_t mode = 0644;
  std::optional<uint32_t> uid = {}, gid = {};  // By default, they are those of the file's directory.
};
// Returns nullopt unless the path is a regular file that not everyone can read.
std::optional<FileAccess> read_private_access(const std::string& path);

// Fails if the path leaves the root through a link.
Result<> check_stays_below(const std::string& root, const std::string& path);
// Replaces the file atomically, or removes it for an empty version. An existing file keeps its mode and
// owner, and a new directory belongs to the owner of its parent.
Result<> write_disk_file(const std::string& root, const std::string& path, const DiskFile& file,
                         const FileAccess& new_access = {});

// See MachineFacts::read_small_files. `replaced` has the files that differ from those on the disk, and
// `private_files` those that are private whatever their mode there.
std::optional<std::vector<compose::SmallFile>> read_small_files(
    const std::string& root, const std::string& path, const std::map<std::string, DiskFile>& replaced = {},
    const std::set<std::string>& private_files = {});

}  // namespace panal::home
