// Fills an empty directory with entries, for a restore or a copy. It is not atomic, so the caller swaps the
// directory into place afterwards. Entries may come in any order, and a later one replaces an earlier one.
#pragma once
#include <functional>
#include <vector>

#include "unpack/volume/confined_tree.h"
#include "unpack/volume/space_guard.h"
#include "unpack/volume/tree_version.h"

namespace panal {

class TreeBuilder {
 public:
  TreeBuilder(ConfinedTree tree, SpaceGuard::Grow grow)
      : tree_(std::move(tree)), space_(tree_.root(), std::move(grow)) {}

  // `write_data` is called only for a regular file, which has its size and no data yet.
  Result<> add(const FileEntry& entry, const std::function<Result<>(int fd)>& write_data);
  Result<> add_hard_link(const std::string& path, const std::string& target);
  // Adds all files of a version.
  Result<> add_copy_of(TreeVersion& version);
  // Sets the times of the directories, and syncs everything.
  Result<> finish();

  SpaceGuard& space() { return space_; }

 private:
  struct DirectoryTimes {
    std::string path;
    FileTime atime, mtime;
  };
  Result<> copy_data(SparseFile& from, int to, int64_t size);

  ConfinedTree tree_;
  SpaceGuard space_;
  std::vector<DirectoryTimes> directories_;
};

}  // namespace panal
