// Implements `panal backup restore --project`.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

Result<int> restore_project(const Session& session);

}  // namespace panal::cli
