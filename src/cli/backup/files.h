// Implements `panal backup files`.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

inline constexpr Flag kBackupFilesFlags[] = {
    {"at", 0, FlagType::kString,
     "ID of a backup, or the latest one up to a date, a time or an age (default: the newest, or all for a "
     "PATTERN)"},
    {"node", 0, FlagType::kString, "List only the files of this node"},
    {"volume", 0, FlagType::kString,
     "List only the files of this volume, the bind mount with this path, or the item with this ID"},
};

Result<int> list_backup_files(Session& session);

}  // namespace panal::cli
