// Flags for devices, disks and graphics cards.
#pragma once
#include "base/json.h"
#include "cli/command/command.h"

namespace panal::cli {

Result<> add_devices(const Args& args, JsonObject& host);

}  // namespace panal::cli
