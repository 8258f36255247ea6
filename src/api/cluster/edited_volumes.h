// Warns if a service specifies other options for a `local` volume than the volume has on a node, or if
// it starts to write to one that a standalone container uses. It is defined in volumes/edited_volumes.cc,
// because this directory must not depend on the queries of nodes.
#pragma once
#include "api/cluster/swarm_writer.h"

namespace panal {

// It queries at most 32 nodes, starting with those of the service's tasks, and only if `spec` or the
// service's current spec has volume options, or `spec` adds a writable `local` volume.
// `service_id` is empty for a new service.
Task<std::vector<std::string>> edited_volume_warnings(SwarmWriter& writer, ServiceSpec spec,
                                                      std::string service_id);

}  // namespace panal
