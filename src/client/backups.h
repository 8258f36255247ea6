// The calls for off-site backups and alerts. They are a Panal extension, so Docker fails them with kNotFound.
#pragma once
#include "client/client.h"
#include "model/alerts.h"
#include "model/backup_selection.h"
#include "model/backup_setup.h"
#include "model/project_restore.h"

namespace panal::client {

enum class DryRun { kNo, kYes };

class BackupApi {
 public:
  explicit BackupApi(const Client& client) : client_(client) {}

  Result<BackupStatus> status() const;
  Result<BackupSetupResult> set_target(const BackupSetup& setup) const;
  Result<> remove_target() const;
  Result<std::string> key() const;
  Result<> pause() const;
  // With `force`, it also ends a restore that has items left.
  Result<> resume(bool force, bool takes_over) const;
  Result<std::vector<BackupItem>> forget(const BackupRemoval& removal) const;
  // These return at once. The job has ended when the status has served the returned number.
  Result<uint64_t> request_backup() const;
  Result<uint64_t> request_check(bool reads_all_data) const;
  Result<uint64_t> request_removal(const BackupRemoval& removal) const;

  Result<std::vector<BackupSummary>> list(const BackupLocation& location) const;
  Result<BackupManifest> show(const BackupSelection& selection) const;
  // Returns once the swarm's state is back. The status has the progress of the items.
  Result<> start_restore(const BackupSelection& selection) const;
  Result<VolumeRestoreResult> restore_volume(const BackupSelection& selection) const;
  // Without a name, it restores a node.
  Result<ItemsRestoreResult> restore_items(const BackupSelection& selection) const;
  Result<> dump(const BackupSelection& selection, const BodySink& sink) const;

  Result<BackedUpFiles> files(const BackupSelection& selection) const;
  Result<VolumeRestoreResult> restore_file(const BackupSelection& selection) const;
  Result<project_restore::Status> project_status(const std::string& project) const;
  // These two return at once.
  Result<project_restore::Status> restore_project(const std::string& project,
                                                  const project_restore::Request& request,
                                                  DryRun dry_run) const;
  Result<project_restore::Status> undo_project(const std::string& project, DryRun dry_run) const;
  // These two cover only the daemon's own node.
  Result<std::vector<project_restore::SetAsideMount>> list_set_aside() const;
  Result<> remove_set_aside(const std::string& project, const std::string& id) const;

 private:
  const Client& client_;
};

class AlertApi {
 public:
  explicit AlertApi(const Client& client) : client_(client) {}

  Result<AlertStatus> status() const;
  Result<AlertChannel> add(const AlertChannel& channel) const;
  Result<> remove(const std::string& id) const;
  Result<AlertStatus> test() const;
  Result<> set_heartbeat(const std::string& url) const;
  Result<> remove_heartbeat() const;
  Result<> set_delay(const std::string& duration) const;

 private:
  const Client& client_;
};

}  // namespace panal::client
