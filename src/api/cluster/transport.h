// Handles Spec.Transport in requests to /swarm/init and /swarm/update. The transport is how traffic travels
// between nodes: "plain", or in a WireGuard tunnel. Docker's clients do not know the field, so a request
// without it leaves the transport as it is.
#pragma once
#include "api/api.h"
#include "base/json.h"
#include "manager/manager.h"

namespace panal {

// Returns nullopt if the spec does not name a transport.
Result<std::optional<TransportKind>> read_transport(const Json& spec);
// Returns the transport for a request to /swarm/init: the requested one, or else the daemon's default. Fails
// if --force-new-cluster requests another one than the swarm has.
Result<TransportKind> initial_transport(const ApiDeps& deps, const Json& spec, bool force_new_cluster);
// Waits until the swarm has stopped switching, and fails unless it then has `target`.
Task<Result<>> wait_for_transport(ApiDeps& deps, ManagerPtr manager, TransportKind target);

}  // namespace panal
