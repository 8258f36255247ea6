// Prints the tables of cluster volumes.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// Implements `volume status`. With --check, the exit code is 1 if a listed volume is at risk.
Result<int> show_volume_status(Session& session);
Result<int> list_removed_volumes(Session& session);

}  // namespace panal::cli
