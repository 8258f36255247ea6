// Decodes the Spec in requests to /swarm/init and /swarm/update.
#pragma once
#include "base/json.h"
#include "ca/config.h"
#include "model/cluster.h"

namespace panal {

// Merges the spec into `settings`, `ca_config` and `autolock`, and validates the resulting settings. Absent
// fields keep their values.
Result<> read_swarm_spec(const Json& json, ClusterSettings& settings, CaConfig& ca_config, bool& autolock);

}  // namespace panal
