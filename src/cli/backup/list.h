// Implements `panal backup ls` and `panal backup show`.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

Result<int> list_offsite_backups(Session& session);
Result<int> show_backup(Session& session);

}  // namespace panal::cli
