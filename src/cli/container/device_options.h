// Applies --device, --gpus and the block I/O flags to a HostConfig.
#pragma once
#include "base/json.h"
#include "cli/command/command.h"

namespace panal::cli {

Result<> add_devices(const Args& args, JsonObject& host);

}  // namespace panal::cli
