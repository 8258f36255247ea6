// A folder as a builder may see it: what it asks for, without what .dockerignore names.
#pragma once
#include "filesync/send.h"

namespace panal::cli {

struct FolderView {
  std::vector<std::string> follow;   // paths or patterns, and what their links lead to; none: all
  std::vector<std::string> include;  // only what matches; none: all
  std::vector<std::string> exclude;  // lines of .dockerignore
};

/// Owners and groups stay here: everything belongs to root.
Result<FileList> list_folder(const std::string& root, const FolderView& view);

}  // namespace panal::cli
