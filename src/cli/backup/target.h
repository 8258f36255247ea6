// Implements `panal backup target`.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

inline constexpr Flag kTargetFlags[] = {
    {"bind-mounts", 0, FlagType::kString,
     "Back up \"all\" writable bind mounts, or only the \"labeled\" ones (default: labeled)"},
    {"consistency", 0, FlagType::kString,
     "Briefly \"pause\" the containers of a changing volume, or read it \"live\" (default: pause)"},
    {"key-file", 0, FlagType::kString, "File with the recovery key, to continue the backups that TARGET has"},
    {"keep", 0, FlagType::kString,
     "Backups to keep by last, hourly, daily, weekly and monthly, or \"all\" (default: "
     "daily:7,weekly:4,monthly:6)"},
    {"rm", 0, FlagType::kBool, "Take no more backups, and leave the existing ones at the target"},
    {"schedule", 0, FlagType::kString,
     "Cron expression for the backups (default: \"0 3 * * *\", or every hour if --keep has hourly)"},
    {"time-zone", 0, FlagType::kString, "Time zone of the schedule, such as Europe/Madrid (default: UTC)"},
};

Result<int> set_backup_target(Session& session);

}  // namespace panal::cli
