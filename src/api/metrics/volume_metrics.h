// Writes the metrics of the cluster volumes.
#pragma once
#include "api/metrics/exposition.h"
#include "swarm/volumes/summary.h"

namespace panal {

// Writes nothing if there are no volumes.
void write_volume_metrics(Exposition& out, const std::vector<VolumeSummary>& volumes);

}  // namespace panal
