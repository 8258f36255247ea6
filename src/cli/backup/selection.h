// Reads the flags with which the commands of `panal backup` name a target and a backup.
#pragma once
#include "cli/command/session.h"
#include "model/backup_selection.h"

namespace panal::cli {

Result<std::string> read_secret_file(const std::string& file);
Result<BackupLocation> location_without_key(const Args& args);
// Reads only --at.
Result<BackupSelection> parse_backup_time(const Args& args);
// These two may ask for the recovery key.
Result<BackupLocation> location_from(const Session& session);
Result<BackupSelection> selection_from(const Session& session);
// Fails with `advice` if the argument is a plain word, such as a backup's ID.
Result<> check_target_argument(const Args& args, std::string_view advice);

}  // namespace panal::cli
