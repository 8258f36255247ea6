// Finds what a lab needs if an ordinary user runs it.
#pragma once
#include <string>

#include "base/result.h"
#include "model/id_map.h"

namespace panal {

struct RootlessHost {
  IdRange subordinate_uids, subordinate_gids;
  std::string cgroup_mount;       // of cgroup v2
  bool has_user_manager = false;  // systemd can delegate a cgroup
};

// The error names everything that is missing.
Result<RootlessHost> examine_rootless_host();
// Returns the directory of a process's cgroup. `pid` may be "self".
std::string cgroup_dir_of(const RootlessHost& host, const std::string& pid);

}  // namespace panal
