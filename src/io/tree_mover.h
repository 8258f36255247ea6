// Moves restored files into directories that containers may write to. sys/backup implements it.
//
// Every call blocks. It fails if a symbolic link leads to one of its paths, and follows none below them.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"
#include "model/data_names.h"

namespace panal {

class TreeMover {
 public:
  virtual ~TreeMover() = default;
  // Moves the entries of a directory into another one on the same mount, which also gets its owner, mode and
  // attributes. It replaces nothing. The `kept` paths, which are relative, stay, and so do lost+found and the
  // files of restores beside them. After a failure, it can be repeated or reversed.
  virtual Result<> move_entries(const std::string& from, const std::string& to,
                                const std::vector<std::string>& kept) = 0;
  // Moves a file or a tree of the daemon to `to`, or copies it if that is on another mount. What it replaces
  // becomes `saved_as`, in the same directory. The files whose names add one of the `suffixes` to these three
  // paths move with it, where they exist. Returns the first path that has anything replaced, if any.
  virtual Result<std::string> place(const std::string& from, const std::string& to,
                                    const std::string& saved_as,
                                    const std::vector<std::string>& suffixes) = 0;
  // A missing file is no error.
  virtual Result<> remove_file(const std::string& path) = 0;
  // Removes a file or a tree, if it exists.
  virtual Result<> remove_tree(const std::string& path) = 0;
};

}  // namespace panal
