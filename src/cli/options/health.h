// Applies the --health-* flags of containers and services.
#pragma once
#include "base/json.h"
#include "cli/command/command.h"

namespace panal::cli {

// Changes a Healthcheck as the flags specify. Returns false if none of them is given.
Result<bool> apply_health_flags(const Args& args, JsonObject& health);

}  // namespace panal::cli
