// Implements `panal backup restore`.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

Result<int> restore_backup(Session& session);

}  // namespace panal::cli
