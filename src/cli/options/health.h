// --health-* of containers and services.
#pragma once
#include "base/json.h"
#include "cli/command/command.h"

namespace panal::cli {

/// Changes a Healthcheck by what is given; false: none is.
Result<bool> apply_health_flags(const Args& args, JsonObject& health);

}  // namespace panal::cli
