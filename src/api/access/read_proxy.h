// Lets a container with the label panal.api=read see the swarm from a worker, which forwards its requests to
// a manager. The manager serves them only for a node that runs such a task.
#pragma once
#include "api/api.h"

namespace panal {

// Returns false if this node should handle the request: it is about the node itself, or no task here has the
// label.
Task<Result<bool>> forward_read_to_manager(ApiDeps& deps, Call& call);
void serve_forwarded_reads(Api& api);

}  // namespace panal
