#include "doctor/volume_backup_check.h"

#include <fmt/core.h>

#include <algorithm>

#include "doctor/node_checks.h"
#include "model/cluster_state.h"
#include "swarm/spec/backup_label.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/volumes/mounts.h"

namespace panal {

static bool has_backup_skip_label(const Labels& labels) {
  const auto label = labels.find(kBackupLabel);
  return label != labels.end() && parse_backup_mode(label->second) == BackupMode::kSkip;
}

static bool mounts_volume_without_backup(const Store& store, const ClusterTask& task) {
  for (const std::string& name : cluster_volume_names(store, task.spec))
    if (const ClusterVolume* volume = store.volume_by_name(name);
        volume && volume->options.backup_directory.empty() && !has_backup_skip_label(volume->labels))
      return true;
  std::vector<std::string> names = local_volume_names(store, task);
  for (const Mount& mount : task.spec.container.mounts)
    if (has_backup_skip_label(mount.volume_labels)) std::erase(names, mount.source);
  return !names.empty();
}

static bool needs_volume_backup(const Store& store, const Service& service) {
  const ContainerSpec& container = service.spec.task.container;
  if (container.mounts.empty() || has_backup_skip_label(service.spec.labels) ||
      has_backup_skip_label(container.labels))
    return false;
  // The tasks of a service have the same mounts, so one of them decides.
  for (const auto& id : store.indexes.tasks_by_service(service.meta.id))
    if (const ClusterTask& task = *store.task(id);
        task.status.state == TaskState::kRunning && should_run(task))
      return mounts_volume_without_backup(store, task);
  return false;
}

void check_volumes_have_backups(const Store& store, BackupsConfigured backups, DoctorReport& report) {
  if (backups == BackupsConfigured::kYes) return;
  std::vector<std::string> names;
  for (const auto& [id, service] : store.services)
    if (needs_volume_backup(store, service)) names.push_back(service.spec.name);
  if (names.empty()) return;
  report.hints.push_back(
      {.kind = ProblemKind::kVolumesWithoutBackup,
       .message = fmt::format(
           "The volumes of {} have no backup, so a lost disk or a mistake can destroy their data.",
           list_first_names(std::move(names))),
       .fix = "Set up backups. If a service's data needs none, give it the label panal.backup=skip.",
       .commands = {"panal backup target URL"},
       .object = "swarm"});
}

}  // namespace panal
