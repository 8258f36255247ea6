// Resolves the sources of COPY or ADD to lists of files, following "COPY" in the Dockerfile reference. A
// symlink that is named as a source or matches a wildcard is followed. Symlinks inside a copied directory,
// and those that --parents selects, are copied as links.
//
// A path is ignored if .dockerignore matches it, and excluded if --exclude does.
#pragma once
#include <sys/stat.h>

#include <string>
#include <vector>

#include "base/fd.h"
#include "image/copy_job.h"

namespace panal {

struct CopyNode {
  std::string path;         // relative to its tree, with symlinks resolved
  std::string destination;  // relative to the destination; "" is the destination
  mode_t kind = 0;          // the file type, such as S_IFREG
  bool implied = false;     // only a parent of a match; an existing one is kept
};

struct ResolvedSource {
  enum class Kind { kFile, kDirectory, kParents, kArchive, kHeredoc };
  Kind kind = Kind::kFile;
  size_t index = 0;  // of the tree or here-document
  std::vector<CopyNode> nodes;
};

// Resolves the sources and here-documents of `job`, in order.
Result<std::vector<ResolvedSource>> resolve_sources(const CopyJob& job, const std::vector<Fd>& trees);
// Opens a path below `root` without following any symlink.
Fd open_no_follow(int root, const std::string& path, uint64_t flags);

}  // namespace panal
