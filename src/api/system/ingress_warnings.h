// Turns the problems of the ingress proxies into the warnings of `docker info`.
#pragma once
#include "api/api.h"

namespace panal {

// Every node reports its own problems. A manager of a swarm with routes also asks the leader for those of the
// other nodes.
Task<std::vector<std::string>> ingress_warnings(ApiDeps& deps);

}  // namespace panal
