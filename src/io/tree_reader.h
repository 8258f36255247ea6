// Reads a directory that containers may write to meanwhile. sys/backup implements it.
#pragma once
#include <functional>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace panal {

// A directory or a regular file.
struct TreeEntry {
  std::string path;  // below the root, with a leading slash; empty for the root
  bool is_directory = false;
  int64_t size_bytes = 0;
  WallTime modified;
};

class TreeVisitor {
 public:
  virtual ~TreeVisitor() = default;
  // These return whether read() should get the file's next bytes.
  virtual bool visit(const TreeEntry& entry) = 0;
  virtual bool read(std::string_view data) = 0;
};

// It blocks, follows no symbolic link, and fails if a part of the tree cannot be listed.
using ReadTree = std::function<Result<>(const std::string& root, TreeVisitor& visitor)>;

}  // namespace panal
