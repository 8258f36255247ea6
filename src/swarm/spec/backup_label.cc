#include "swarm/spec/backup_label.h"

#include <vector>

#include "base/text.h"

namespace panal {

BackupMode parse_backup_mode(std::string_view text) {
  const std::string value = lower(trim(text));
  if (value.empty()) return BackupMode::kUnlabeled;
  if (value == "live") return BackupMode::kLive;
  if (value == "skip") return BackupMode::kSkip;
  if (value == "pause") return BackupMode::kPause;
  return value == "stop" ? BackupMode::kStop : BackupMode::kInvalid;
}

bool skips_backups(const ServiceSpec& spec) {
  for (const Labels* labels : {&spec.task.container.labels, &spec.labels})
    if (const auto label = labels->find(kBackupLabel); label != labels->end() && !label->second.empty())
      return parse_backup_mode(label->second) == BackupMode::kSkip;
  return false;
}

std::string backup_label_warning(const ServiceSpec& spec) {
  std::vector<const Labels*> label_sets = {&spec.labels, &spec.task.container.labels};
  for (const Mount& mount : spec.task.container.mounts) label_sets.push_back(&mount.volume_labels);
  for (const Labels* labels : label_sets) {
    const auto label = labels->find(kBackupLabel);
    if (label != labels->end() && parse_backup_mode(label->second) == BackupMode::kInvalid)
      return "service " + spec.name + " has the invalid label " + label->first + "=" + label->second +
             ", which counts as live: use live, pause, stop or skip";
  }
  return "";
}

}  // namespace panal
