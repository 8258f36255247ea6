// Gives the API's handlers the state of the paths between nodes, and handles /panal/paths.
#pragma once
#include "api/api.h"
#include "swarm/path_summary.h"

namespace panal {

// A manager returns what all nodes have reported to the leader. A worker, or a manager that gets no response
// from the leader, returns its own paths. Outside a swarm, the result is empty.
Task<SwarmPaths> collect_paths(ApiDeps& deps, PathQuery query = {});

void add_path_routes(Api& api);

}  // namespace panal
