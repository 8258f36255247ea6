// Limits the length of path reports. The leader keeps all reports in memory, so they get shorter as the swarm
// grows. Agents choose their paths within this limit, and the leader enforces it.
#pragma once
#include <algorithm>

#include "model/path_report.h"

namespace panal {

constexpr size_t max_paths_per_report(size_t node_count) {
  constexpr size_t kMaxPathsInSwarm = 40'000, kMinReportedPaths = 4;
  return std::clamp(kMaxPathsInSwarm / std::max<size_t>(node_count, 1), kMinReportedPaths, kMaxReportedPaths);
}

}  // namespace panal
