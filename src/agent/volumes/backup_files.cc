#include "agent/volumes/backup_files.h"

#include <algorithm>

#include "agent/volumes/copy_json.h"
#include "agent/volumes/lineage.h"
#include "agent/volumes/retention.h"
#include "base/path.h"
#include "swarm/volumes/options.h"

namespace panal {

static constexpr const char* kBackupExtension = ".tar.zst";
static constexpr size_t kShortVolumeIdLength = 8;

template <class A>
void fields(A& a, BackupLabel& label) {
  a.opt("SwarmID", label.swarm_id);
  a("VolumeID", label.volume_id);
  a("Name", label.volume_name);
  optional_time_field(a, "Time", label.time);
  a("Version", label.version);
}

std::string encode_backup_label(BackupLabel label) {
  std::vector<Branch>& lineage = label.version.lineage;
  if (!lineage.empty()) lineage.erase(lineage.begin(), lineage.end() - 1);
  label.version.group.clear();
  return encode_json(label);
}

BackupLabel decode_backup_label(const std::string& text) {
  return decode_json<BackupLabel>(text).value_or(BackupLabel{});
}

// Returns the minute_stamp() in the name of a backup of this rule, or an empty string for any other name.
static std::string stamp_of(const std::string& file, const std::string& volume_name,
                            const std::string& rule) {
  const std::string prefix = volume_name + "-" + rule + "-";
  const std::string stamp = std::string(8, '?') + "-" + std::string(4, '?');
  const bool matches =
      file.starts_with(prefix) && glob_match(stamp + "*" + kBackupExtension, file.substr(prefix.size()));
  return matches ? file.substr(prefix.size(), stamp.size()) : "";
}

static std::string stamp_of(const std::string& file, const std::string& volume_name) {
  for (const auto& [rule, period] : retention_periods())
    if (std::string stamp = stamp_of(file, volume_name, rule); !stamp.empty()) return stamp;
  return "";
}

bool is_backup_name(const std::string& file, const std::string& volume_name) {
  return !stamp_of(file, volume_name).empty();
}

std::string backup_stem(const std::string& volume_name, const RetentionRule& rule, WallTime time) {
  return volume_name + "-" + rule.name + "-" + minute_stamp(period_start(time, rule.period));
}

std::string unused_backup_name(const std::vector<BackupFile>& files, const std::string& stem,
                               const std::string& volume_id) {
  const auto is_taken = [&files](const std::string& name) {
    return std::ranges::count(files, name + kBackupExtension, &BackupFile::name) > 0;
  };
  if (!is_taken(stem)) return stem + kBackupExtension;
  return unused_name(stem + "-" + volume_id.substr(0, kShortVolumeIdLength), is_taken) + kBackupExtension;
}

bool is_own_backup(const BackupLabel& label, const std::string& volume_id, const DataVersion& latest) {
  return label.volume_id == volume_id && ancestry(label.version, latest) != Ancestry::kUnrelated;
}

std::vector<std::string> expired_backups(const std::vector<BackupFile>& files, const ClusterVolume& volume,
                                         const DataVersion& latest, const RetentionRule& rule) {
  std::vector<BackupFile> own = files;
  std::erase_if(own, [&](const BackupFile& file) {
    return stamp_of(file.name, volume.name, rule.name).empty() ||
           !is_own_backup(file.label, volume.meta.id, latest);
  });
  // The snapshot comes first, because the clock may have been wrong.
  std::ranges::sort(own, {},
                    [](const BackupFile& file) { return std::pair(file.label.version.snapshot, file.name); });
  std::vector<std::string> expired;
  for (size_t i = 0; i + rule.count < own.size(); ++i) expired.push_back(own[i].name);
  return expired;
}

const BackupFile* newest_backup_of_namesake(const std::vector<BackupFile>& files,
                                            const ClusterVolume& volume) {
  const auto age_of = [&volume](const BackupFile& file) {
    return std::pair(stamp_of(file.name, volume.name), file.label.time);
  };
  const BackupFile* newest = nullptr;
  for (const BackupFile& file : files) {
    // The volume may itself have written an archive without a label, before its node was upgraded.
    const bool is_foreign =
        file.label.volume_id.empty()
            ? age_of(file).first < minute_stamp(volume.meta.created)
            : file.label.volume_id != volume.meta.id && file.label.time <= volume.meta.created;
    if (is_foreign && (!newest || age_of(file) > age_of(*newest))) newest = &file;
  }
  return newest;
}

}  // namespace panal
