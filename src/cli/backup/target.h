// Implements `panal backup target`.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

inline constexpr Flag kTargetFlags[] = {
    {"all-mounts", 0, FlagType::kBool,
     "Back up all mounts except network shares and those above 50 GB (default for the first target)"},
    {"bind-mounts", 0, FlagType::kString,
     "Back up \"all\" writable bind mounts of any size, or only named volumes and \"labeled\" bind mounts"},
    {"consistency", 0, FlagType::kString,
     "Briefly \"pause\" the containers of a changing volume, or read it \"live\" (default: pause)"},
    {"include", 0, FlagType::kStringList,
     "Also back up the mount with this host path or volume name, such as a network share"},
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
