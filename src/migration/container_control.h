// Stops and starts the containers of either engine in the order of their dependencies. A container is its
// inspect output.
#pragma once
#include <set>

#include "migration/host.h"

namespace panal::migration {

// Returns, for each container, the positions of those that must start before it. There are no cycles.
std::vector<std::vector<size_t>> find_dependencies(const JsonArray& containers);

// Calls `action` for all containers at once, and returns the first error.
Result<> for_each_container(const JsonArray& containers, const std::function<Result<>(const Json&)>& action);
// Stops each container with its own grace period, and dependents first.
Result<> stop_containers(const client::Client& engine, const JsonArray& containers);
// Starts the others even if one fails. `health_timeout` limits the wait for a dependency.
Result<> start_containers(const client::Client& engine, const JsonArray& containers, Duration health_timeout);

}  // namespace panal::migration
