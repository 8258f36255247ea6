// Applies the device flags of `service create` and `service update` to the service's device labels.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// Call it after the label flags have been applied, because it reads and rewrites the device labels.
Result<> apply_device_flags(const Session& session, JsonObject& spec);

}  // namespace panal::cli
