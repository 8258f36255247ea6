// Tells the files that dockerd has created in its root from those that others keep there.
#pragma once
#include <set>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal::migration {

struct DockerRoot {
  std::string path;
  std::string panal_root = {};            // Its views are not part of Docker's root.
  std::set<std::string> volumes = {};     // those whose data counts as Docker's
  std::set<std::string> used_paths = {};  // An entry that contains one of them is not Docker's.
};

struct DockerFiles {
  std::vector<std::string> own, foreign;  // each stands for its whole tree
  std::vector<std::string> directories;   // Docker's, which may have both; children precede their parents
};

Result<DockerFiles> classify_docker_files(const DockerRoot& root);
bool is_container_directory(const std::string& name);

}  // namespace panal::migration
