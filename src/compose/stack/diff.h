// Compares service specs regardless of their notation. Clients write the same service in different ways:
// lists in another order, `NET_ADMIN` or `CAP_NET_ADMIN`, `/data` or `/data/`, a default spelled out or left
// out.
#pragma once
#include "model/service_request.h"

namespace panal::compose {

struct FieldChange {
  std::string field;  // such as "deploy.replicas"
  // diff_service_specs() sets these only for `image` and `deploy.replicas`.
  std::string before = {}, after = {};
  std::string detail = {};  // in place of the values, such as "added PORT; changed PASSWORD"
};

// Reports the changes under the field names of the Compose file. Both arguments are service specs in the
// format of the Docker API. `before` must be fetched without `insertDefaults`. A zero or empty value counts
// as absent, so adding `stop_grace_period: 0s` is not reported.
std::vector<FieldChange> diff_service_specs(const Json& before, const Json& after);

// Copies the task template and the endpoint spec of `current` to `request` if they differ only in notation,
// because the swarm would otherwise replace the tasks. The image and its platforms may differ, and `request`
// keeps its own. Both specs must refer to networks by name.
void preserve_notation(const Json& current, ServiceRequest& request);

// The swarm stores the ID of a network where the file has its name. Returns the spec with each ID in `names`
// replaced by its name.
Json with_network_names(JsonObject spec, const std::map<std::string, std::string>& names);

}  // namespace panal::compose
