// Compares service specs regardless of their notation. Clients write the same service in different ways:
// lists in another order, `NET_ADMIN` or `CAP_NET_ADMIN`, `/data` or `/data/`, a default spelled out or left
// out.
#pragma once
#include "model/service_request.h"

namespace panal::compose {

// A form of a service spec that is the same for all notations. It is only for comparisons. It lacks the image
// and its platforms, which the client resolves, and the runtime, which the daemon sets.
struct CanonicalSpec {
  ServiceSpec spec;
  Json unknown;  // the members that the model cannot hold
};
CanonicalSpec canonical_spec(Json json);

// Copies the task template and the endpoint spec of `current` to `request` if they differ only in notation,
// because the swarm would otherwise replace the tasks. The image and its platforms may differ, and `request`
// keeps its own. Both specs must refer to networks by name.
void preserve_notation(const Json& current, ServiceRequest& request);

// The swarm stores the ID of a network where the file has its name. Returns the spec with each ID in `names`
// replaced by its name.
Json with_network_names(JsonObject spec, const std::map<std::string, std::string>& names);

}  // namespace panal::compose
