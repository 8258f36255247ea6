// The labels that say how a backup reads a volume.
#pragma once
#include <string>
#include <string_view>

#include "model/cluster.h"

namespace panal {

// On a volume, a container or a service. The value is "live", "pause", "stop" or "skip".
inline constexpr const char* kBackupLabel = "panal.backup";
// On a container or a service. Each lists mounts by source, target or volume name: those to leave out, and
// those whose files only pass through.
inline constexpr const char* kBackupExcludeLabel = "panal.backup.exclude";
inline constexpr const char* kBackupSpoolLabel = "panal.backup.spool";

// What happens to the containers of an item while it is read. A later one overrides an earlier one.
enum class BackupMode { kSkip, kLive, kUnlabeled, kInvalid, kPause, kStop };

BackupMode parse_backup_mode(std::string_view text);
// Whether its tasks have the value "skip".
bool skips_backups(const ServiceSpec& spec);

// Describes an invalid value on the service, its containers or its volumes, or returns an empty string. It is
// only a warning, because files with such a value must remain deployable.
std::string backup_label_warning(const ServiceSpec& spec);

}  // namespace panal
