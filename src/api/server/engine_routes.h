// The routes below /panal/nodes/NODE/engine, which reach the standalone containers, images and volumes of any
// node. Each is one of the daemon's ordinary routes, and the same handler serves it.
#pragma once
#include "api/api.h"

namespace panal {

inline constexpr const char* kEnginePrefix = "/panal/nodes/{}/engine";

// Removes the prefix from the segments of a path, and returns its node. Returns nullopt for any other path.
std::optional<std::string> take_engine_prefix(std::vector<std::string>& path);
// Returns who may use an ordinary route through the prefix, or nullopt if no one may.
std::optional<Access> engine_route_access(const std::string& method, const std::vector<std::string>& pattern,
                                          Permission permission);
// Admits the request, and runs `handler` or forwards the request to `node`.
Task<Result<>> serve_engine_route(ApiDeps& deps, Call& call, const Api::Handler& handler, std::string node,
                                  Access access, Api::Origin origin);

}  // namespace panal
