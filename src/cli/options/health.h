// Applies the --health-* flags of containers and services.
#pragma once
#include "cli/command/command.h"
#include "model/container.h"

namespace panal::cli {

// Changes a health check as the flags specify. Returns false if none of them is given.
Result<bool> apply_health_flags(const Args& args, HealthConfig& health);

}  // namespace panal::cli
