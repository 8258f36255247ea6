// Finds the processes that a process has started.
#pragma once
#include <set>

#include "io/host_files.h"

namespace panal {

// Returns `root_pid` and those `candidates` that are in its session or descend from one of these. Every exec
// has its own session, which covers orphans, and descent covers processes that started a session of their
// own.
std::set<int> process_tree(HostFiles& files, int root_pid, const std::set<int>& candidates);

}  // namespace panal
