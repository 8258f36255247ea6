// Writes local files to tar archives and extracts them, for `cp`, `build` and `context`. Extraction never
// writes outside the destination directory.
#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal::cli {

// The other end of the pipe was closed before the archive was complete.
inline constexpr ErrorReason kArchiveReaderClosed{"archive reader closed"};

struct TarOptions {
  std::string path;  // a file, or a directory that is archived recursively
  std::string name;  // its name in the archive; if empty, only the directory's contents are archived
  bool follow_root_symlink = false;  // applies if `path` itself is a symlink
  bool preserve_owner = true;        // If false, all entries belong to root.
  // Receives a path relative to `path` and whether it is a directory. Returns true to exclude it.
  std::function<bool(const std::string&, bool)> is_excluded = {};
  // Receives an excluded directory. Returns true if it may contain files that are not excluded.
  std::function<bool(const std::string&)> should_descend = {};
  std::string extra_path = {}, extra_name = {};  // an additional file or directory
};
// Writes the archive to a descriptor and returns the total size of the files.
Result<int64_t> write_tar(const TarOptions& options, int output_fd);

// A regular file whose content is in memory, a directory or a symbolic link.
struct TarFile {
  std::string name;
  std::string_view content;
  uint32_t mode = 0;
  uint32_t uid = 0;
  uint32_t gid = 0;
  int64_t mtime = 0;  // seconds since the Unix epoch
  bool is_directory = false;
  std::string link_target = {};  // set only for a symbolic link
};
// Returns an archive of the files. It has no entries for their parent directories.
Result<std::string> make_tar(const std::vector<TarFile>& files);

// Returns the files of an archive that is in memory, by path. Links have no content.
Result<std::map<std::string, std::string>> read_tar_files(std::string_view bytes);

// Extracts an archive into `dir`, renaming the top-level entry `archive_root` to `name`. Returns the total
// size of the files.
Result<int64_t> extract_tar(int input_fd, const std::string& dir, const std::string& archive_root,
                            const std::string& name, bool preserve_owner);

}  // namespace panal::cli
