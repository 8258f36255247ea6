// Connects the handlers of the swarm's resources to the control API in swarm/control/. A handler decodes its
// request, has the control API validate it and build a command, proposes that, and encodes the response.
#pragma once
#include "api/api.h"
#include "base/json.h"
#include "node/swarm_node.h"
#include "swarm/control/context.h"

namespace panal {

// Returns this node's manager once it has applied every write that was acknowledged before the call. Fails
// with Docker's error on other nodes.
Task<Result<ManagerPtr>> synced_manager(ApiDeps& deps);
// The context refers to `deps` and `manager`, and holds the current time. Do not keep it across a co_await.
// `store` replaces the manager's.
control::Context control_context(ApiDeps& deps, const Manager& manager, const Store* store = nullptr);

// How often a request is repeated after it has lost a race with another write.
constexpr int kMaxProposalRetries = 20;
using CommandBuilder = std::function<Result<Command>(const control::Context&)>;
// Proposes the command that `build` returns. If an object has changed in the meantime, it catches up with the
// leader and builds the command again. Returns the command that was committed.
Task<Result<Command>> propose_with_retry(ApiDeps& deps, Manager& manager, CommandBuilder build);
// The same for a function of the control API, which is called with the context and `args`. Await the task at
// once, because it refers to them.
template <class... Params, class... Args>
Task<Result<Command>> propose_with_retry(ApiDeps& deps, Manager& manager,
                                         Result<Command> (*build)(const control::Context&, Params...),
                                         const Args&... args) {
  return propose_with_retry(deps, manager,
                            [build, &args...](const auto& context) { return build(context, args...); });
}

// Parses ?version=, which updates require. `kind` names the object in the error message.
Result<uint64_t> parse_version_param(const HttpRequest& request, std::string_view kind);
// Parses ?rollback=, which is "previous", "none" or absent. Returns true for "previous".
Result<bool> parse_rollback_param(const HttpRequest& request);
// Checks an ID that a client has chosen for an object of the swarm.
Result<> check_swarm_id(const std::string& id);
// Replaces the node name "self" with this node's ID.
std::string resolve_self(const ApiDeps& deps, const std::string& name);
// Returns the fields that all objects have in a response.
Json meta_json(const Meta& meta);

}  // namespace panal
