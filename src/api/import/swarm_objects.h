// Turns Docker's inspect output for the objects of a swarm into commands that create them with their IDs. It
// applies the control API's checks, and does no I/O.
#pragma once
#include "base/json.h"
#include "swarm/control/context.h"

namespace panal {

// `kind` is kNode, kNetwork, kSecret, kConfig or kService.
//
// - A node that does not exist yet awaits a join with its ID.
// - A secret needs Spec.Data, which Docker does not return.
// - A service may have RegistryAuth and Tasks. Each of those has a Slot, a NodeID, and the State "complete"
//   or "failed" if it must not run again.
Result<Command> import_swarm_object(const control::Context& context, Kind kind, const Json& json);

}  // namespace panal
