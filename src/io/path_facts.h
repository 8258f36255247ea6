// What identifies the data at a path of the host. sys/disk reads it.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace panal {

struct PathFacts {
  std::string real_path;
  bool is_directory = false, is_regular = false;
  bool is_empty = false;  // A directory has nothing but lost+found.
  WallTime created;       // zero if the file system does not record it
  uint64_t inode = 0;
  // The mount that has the path, and then those below it. The ID of a file system follows if it is stable.
  std::vector<std::string> mounts;
};

// It blocks. A missing path is kNotFound.
using ReadPathFacts = std::function<Result<PathFacts>(const std::string& path)>;

}  // namespace panal
