// Connects off-site backups and alerts to the daemon.
#pragma once
#include "alerts/alerts.h"
#include "api/api.h"
#include "daemon/config/options.h"
#include "recovery/backups.h"
#include "sys/backup/linux_backup_host.h"
#include "sys/backup/linux_tree_mover.h"

namespace panal {

// Must be created before the swarm resumes, and must live until the process exits.
class RecoveryServices {
 public:
  RecoveryServices(AsioLoop& loop, const DaemonOptions& options, Database& db, VolumeTrees& trees,
                   LocalCertificateStore& certificates, ApiDeps& deps, const std::string& unpack_path);

  // Call it once the swarm has resumed.
  Result<> start();
  // Interrupts all work, which the next leader repeats.
  void stop() { stop_.cancel(); }
  ObjectStore& objects() { return objects_; }

  RunHomeClient run_home_client;  // Set it before the swarm resumes.
  Signal<const AlertMessage&> alerted;
  Signal<const BackupAttempt&> backup_attempted;

 private:
  Task<DoctorReport> list_problems();
  void add_problems(DoctorReport& report) const;

  ApiDeps& deps_;
  LinuxBackupHost host_;
  LinuxTreeMover mover_;
  SuspensionLocks suspension_locks_;
  const ResticHost restic_;
  const BackupEngine engine_;
  ObjectStore objects_;
  Backups backups_;
  Alerts alerts_;
  Subscription removed_mounts_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal
