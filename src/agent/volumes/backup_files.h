// The names and labels of backup archives, and which of them a volume may expire. A name proves nothing,
// because another volume of the same name may share the directory. These functions do no I/O.
#pragma once
#include "agent/volumes/data_version.h"

namespace panal {

// Identifies an archive. It is stored at its start.
struct BackupLabel {
  std::string swarm_id = {}, volume_id = {}, volume_name = {};
  WallTime time = {};        // The archive has every write before this time.
  DataVersion version = {};  // with only its last branch
};
std::string encode_backup_label(BackupLabel label);
// Returns an empty label for an archive of a release before 0.9.0.
BackupLabel decode_backup_label(const std::string& text);

struct BackupFile {
  std::string name;
  BackupLabel label = {};
};

// Whether the name is that of a scheduled backup of a volume with this name.
bool is_backup_name(const std::string& file, const std::string& volume_name);
// Returns the start of the names of a rule's backups for the period of `time`.
std::string backup_stem(const std::string& volume_name, const RetentionRule& rule, WallTime time);
// Returns a name with this stem that none of the files has.
std::string unused_backup_name(const std::vector<BackupFile>& files, const std::string& stem,
                               const std::string& volume_id);
// Whether this volume has written the archive, and `latest` continues its data. It does not after a failover
// or after the node's disk was restored, so the archive may then hold the last copy of some writes.
bool is_own_backup(const BackupLabel& label, const std::string& volume_id, const DataVersion& latest);
// Returns the names of the volume's own backups that exceed the count of the rule.
std::vector<std::string> expired_backups(const std::vector<BackupFile>& files, const ClusterVolume& volume,
                                         const DataVersion& latest, const RetentionRule& rule);
// Returns the newest backup of an earlier volume of the same name, or null.
const BackupFile* newest_backup_of_namesake(const std::vector<BackupFile>& files,
                                            const ClusterVolume& volume);

}  // namespace panal
