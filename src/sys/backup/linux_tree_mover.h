// Implements TreeMover with calls that are relative to open directories.
#pragma once
#include "io/tree_mover.h"

namespace panal {

class LinuxTreeMover final : public TreeMover {
 public:
  Result<> move_entries(const std::string& from, const std::string& to,
                        const std::vector<std::string>& kept) override;
  Result<std::string> place(const std::string& from, const std::string& to, const std::string& saved_as,
                            const std::vector<std::string>& suffixes) override;
  Result<> remove_file(const std::string& path) override;
  Result<> remove_tree(const std::string& path) override;
};

// These three fail if a symbolic link leads to one of their paths. Their changes are on the disk when they
// return, and they sync nothing but directories.
//
// Creates the missing directories of the path, with access only for the owner.
Result<> make_synced_dirs(const std::string& path);
// Like move_entries(), but creates `to`, and renames `from` itself unless it is a directory. If only `to`
// exists, an earlier call has done that.
Result<> move_synced(const std::string& from, const std::string& to, const std::vector<std::string>& kept);
// Removes a file or a tree, if it exists.
Result<> remove_synced(const std::string& path);

}  // namespace panal
