// Reads a container's resource usage from its cgroup, in version 1 or 2.
#pragma once
#include <string>

#include "io/runtime.h"

namespace panal {

// Reads `cgroup` ("/panal/ID") below `root`, which holds either the v1 hierarchies or the unified one.
// Returns false if the cgroup does not exist.
bool read_cgroup(const std::string& root, const std::string& cgroup, CgroupStats& usage);
// Returns the path in the unified hierarchy from the content of /proc/PID/cgroup, or an empty string.
std::string unified_cgroup(const std::string& table);
// Returns the number of OOM kills in a memory.events file.
uint64_t oom_kill_count(const std::string& path);

}  // namespace panal
