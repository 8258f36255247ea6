// Requests about the container of a task, whichever node it is on. A manager forwards the request unchanged,
// and the API of that node responds.
#pragma once
#include "api/api.h"

namespace panal {

/// True: another node has answered. False: the request is for a container of this node, and its first
/// argument says so where the client named a task. `pattern` is the route's.
Task<Result<bool>> forward_to_task(Api& api, Call& call, const std::vector<std::string>& pattern);

/// On the node that a manager has passed a request to: only what is about a task's container is answered.
Result<> check_forwarded_request(Api& api, const Call& call, const std::vector<std::string>& pattern);
Result<> reject_forwarded_request(const Call& call);

/// An exec as clients call it. Through a manager its name begins with the node's id, so that every manager
/// knows where to ask for it.
std::string qualified_exec_id(const Call& call, const std::string& id);

}  // namespace panal
