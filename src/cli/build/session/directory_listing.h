// A folder as a builder may see it: what it asks for, without what .dockerignore names.
#pragma once
#include "filesync/send.h"

namespace panal::cli {

struct DirectoryFilter {
  std::vector<std::string> follow_paths;      // paths or patterns, and what their links lead to; none: all
  std::vector<std::string> include_patterns;  // only what matches; none: all
  std::vector<std::string> exclude_patterns;  // lines of .dockerignore
};

/// Owners and groups stay here: everything belongs to root.
Result<FileList> list_directory(const std::string& root, const DirectoryFilter& filter);

}  // namespace panal::cli
