// Checks flag values that Docker's client checks while it parses, so that they fail with the same exit code
// and before any request.
#pragma once
#include "cli/command/command.h"

namespace panal::cli {

Result<> validate_flags(const Command& command, const Args& args);

}  // namespace panal::cli
