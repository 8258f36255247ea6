// Builds the JSON that the inspect and list endpoints return for a container.
#pragma once
#include "api/api.h"
#include "base/json.h"

namespace panal {

Json container_inspect(ApiDeps& deps, const LiveContainer& live);
// The part of the inspect view that says what the container has run from.
Json container_last_run(const Container& c);
// `links` holds the link names of all containers, so that a list computes them only once.
Json container_summary(ApiDeps& deps, const Container& c, const LinkNames& links);
// The two views above are those of API 1.51. These functions adapt them to API 1.`minor`.
void adapt_container_summary(const Container& container, int minor, Json& summary);
void adapt_container_inspect(const Container& container, int minor, Json& view);

// Adds SizeRw and SizeRootFs, which requires measuring the writable layer.
Task<void> add_sizes(ApiDeps& deps, LivePtr live, Json& view);
// Returns the first port of an ExposedPorts key such as "80/tcp" or "80-90/tcp", or 0 if it is invalid.
int exposed_port_number(std::string_view key);

struct ContainerCounts {
  int running = 0, paused = 0, stopped = 0;
};
// Counts the containers that a list shows.
ContainerCounts count_container_states(const Containers& containers);
// The source of a confined bind mount is stored as a granted directory and a subpath.
std::string shown_source(const MountPoint& mount);

}  // namespace panal
