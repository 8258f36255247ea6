// Resolves paths as a container's process will see them, before the runtime has mounted anything.
#pragma once
#include <map>
#include <string>

#include "io/host_files.h"

namespace panal {

class MountTable {
 public:
  MountTable(HostFiles& files, const std::string& rootfs) : files_(files), sources_{{"", rootfs}} {}

  struct Resolved {
    std::string path;  // in the container, without symlinks; its last components may not exist
    bool through_symlink = false;
  };
  // Follows the symlinks in `path` through the root file system and the mounts added so far.
  Result<Resolved> resolve(const std::string& path) const;

  struct Location {
    std::string source;  // the host directory of the mount that holds the path; empty for a tmpfs
    std::string path;    // below `source`
  };
  Location locate(const std::string& resolved_path) const;

  // Adds a mount on top of the earlier ones.
  void add(const std::string& resolved_path, const std::string& source) { sources_[resolved_path] = source; }

 private:
  std::string link_target(const std::string& resolved_path) const;

  HostFiles& files_;
  std::map<std::string, std::string> sources_;  // by destination; "" is the root
};

}  // namespace panal
