// Lists the files of a local directory that the builder requests. The listing applies the request's include
// patterns and the exclusions of .dockerignore.
#pragma once
#include "filesync/send.h"

namespace panal::cli {

struct DirectoryFilter {
  std::vector<std::string> follow_paths;      // also listed, with the symlinks on their way and their targets
  std::vector<std::string> include_patterns;  // If this and follow_paths are empty, all files match.
  std::vector<std::string> exclude_patterns;  // the lines of .dockerignore
};

// Returns the files below `root` that pass the filter, each after its parent directories. All entries belong
// to the root user, whatever their local owner is.
Result<FileList> list_directory(const std::string& root, const DirectoryFilter& filter);

}  // namespace panal::cli
