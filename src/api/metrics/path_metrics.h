// Renders the metrics of the paths between nodes. docs/reference/metrics.md describes each one. Names and
// labels are frozen once released.
#pragma once
#include "api/metrics/exposition.h"
#include "model/swarm_paths.h"

namespace panal {

void write_path_metrics(Exposition& out, const SwarmPaths& paths);

}  // namespace panal
