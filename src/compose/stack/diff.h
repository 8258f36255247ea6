// Compares two service specs and reports the changes under the field names of the Compose file. Differences
// in notation and defaults that the swarm fills in are not changes.
#pragma once
#include "base/json.h"

namespace panal::compose {

struct FieldChange {
  std::string field;          // such as "deploy.replicas"
  std::string before, after;  // set only for `image` and `deploy.replicas`
};

// Both arguments are service specs in the format of the Docker API. `before` must be fetched without
// `insertDefaults`. A zero or empty value counts as absent, so adding `stop_grace_period: 0s` is not
// reported.
std::vector<FieldChange> diff_service_specs(const Json& before, const Json& after);

}  // namespace panal::compose
