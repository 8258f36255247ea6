// Lets a manager serve container and exec requests for a task on any node, and the requests that name a node.
// The manager forwards the request unchanged, and the API of that node responds.
#pragma once
#include "api/api.h"
#include "store/store.h"

namespace panal {

// Finds a task by its container's name, or by at least 12 digits of the container's ID.
const ClusterTask* find_task_by_container(const Store& store, std::string name);

// Forwards the request if this node is a manager and the container or exec belongs to a task on another node.
// Returns true if it has done so. Returns false if this node should handle the request; if the client named a
// local task, the first argument is then the container's ID. `pattern` holds the segments of the route's
// path, of which one is a placeholder in braces for the container or exec.
Task<Result<bool>> forward_to_task(ApiDeps& deps, Call& call, const std::vector<std::string>& pattern);
// Forwards the request, and returns true, unless its placeholder names this node. Only a client's request is
// forwarded, and only by a manager.
Task<Result<bool>> forward_to_node(ApiDeps& deps, Call& call, const std::vector<std::string>& pattern,
                                   Api::Origin origin);
// Like forward_to_node(), for a route of api/server/engine_routes.h. Any daemon serves the request itself if
// `name` is "self" or one of its own names.
Task<Result<bool>> forward_to_engine(ApiDeps& deps, Call& call, std::string name, Api::Origin origin);

// Serves the RPCs through which managers forward requests to this node.
void serve_forwarded_task_requests(Api& api);
// Checks a request that a manager has forwarded to this node. It must be about a task's container.
Result<> check_forwarded_request(ApiDeps& deps, const Call& call, const std::vector<std::string>& pattern);
// Returns the error for a forwarded request whose route managers may not use.
Result<> reject_forwarded_request(const Call& call);

// Returns the exec ID for the client. A forwarded request gets the node's ID as a prefix, so that any manager
// can route later requests.
std::string qualified_exec_id(const Call& call, const std::string& id);

}  // namespace panal
