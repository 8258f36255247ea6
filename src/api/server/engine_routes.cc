#include "api/server/engine_routes.h"

#include <algorithm>

#include "api/access/gate.h"
#include "api/task_proxy.h"
#include "base/text.h"

namespace panal {

static constexpr std::string_view kEngineRoutes[] = {
    "GET /containers/json",
    "GET /containers/{*}/json",
    "GET /containers/{}/stats",
    "GET /containers/{}/logs",
    "POST /containers/{}/start",
    "POST /containers/{}/stop",
    "POST /containers/{}/restart",
    // `start --attach` also waits for the exit, and forwards signals and the terminal's size.
    "POST /containers/{}/attach",
    "POST /containers/{}/wait",
    "POST /containers/{}/kill",
    "POST /containers/{}/resize",
    "HEAD /containers/{}/archive",
    "GET /containers/{}/archive",
    "PUT /containers/{}/archive",
    "POST /containers/{}/exec",
    "POST /exec/{}/start",
    "POST /exec/{}/resize",
    "GET /exec/{}/json",
    "GET /exec/{}/ws",
    "GET /images/json",
    "DELETE /images/{*}",
    "POST /images/prune",
    "GET /panal/image-prune-preview",
    "POST /build/prune",
    "GET /volumes",
    "GET /volumes/{}",
    "GET /panal/volume-usage",
    "GET /panal/volumes/{}/files",
    "POST /panal/volumes/{}/download",
    "GET /panal/disk",
};

std::optional<std::string> take_engine_prefix(std::vector<std::string>& path) {
  constexpr ptrdiff_t kLength = 4;
  if (std::ssize(path) <= kLength || path[0] != "panal" || path[1] != "nodes" || path[2].empty() ||
      path[3] != "engine")
    return std::nullopt;
  std::string node = std::move(path[2]);
  path.erase(path.begin(), path.begin() + kLength);
  return node;
}

// These objects belong to no stack, so a user who is limited to stacks has no access to them.
std::optional<Access> engine_route_access(const std::string& method, const std::vector<std::string>& pattern,
                                          Permission permission) {
  if (std::ranges::count(kEngineRoutes, method + " /" + join(pattern, "/")) == 0) return std::nullopt;
  return method == "GET" && permission.access == Access::kRead ? Access::kOverview : Access::kAdmin;
}

Task<Result<>> serve_engine_route(ApiDeps& deps, Call& call, const Api::Handler& handler, std::string node,
                                  Access access, Api::Origin origin) {
  call.object = call.args.empty() ? node : node + "/" + call.arg();
  call.redacts = must_redact(call.user, access);
  // A container has the role read, but only for its own node's containers.
  if (origin == Api::Origin::kContainer) access = Access::kAdmin;
  // A manager has admitted the request that it forwards.
  if (call.user && origin != Api::Origin::kManager) CO_TRYV(admit_request(deps, call, access));
  CO_TRY(const bool was_forwarded, co_await forward_to_engine(deps, call, node, origin));
  if (was_forwarded) co_return Result<>{};
  // On such a node, a manager's services are not root, but a standalone container may be.
  if (origin == Api::Origin::kManager &&
      std::ranges::count(deps.system_info.security_options, "name=userns") > 0)
    co_return fail(
        Code::kForbidden,
        "node " + deps.system_info.node_name +
            " uses userns-remap, so other managers may reach only its tasks: run the command on that node");
  co_return co_await handler(deps, call);
}

}  // namespace panal
