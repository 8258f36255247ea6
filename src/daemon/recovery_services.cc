#include "daemon/recovery_services.h"

#include "api/doctor/problem_monitor.h"
#include "recovery/backups/problems.h"
#include "recovery/backups/setup.h"
#include "sys/tls/sha256_digest.h"

namespace panal {

RecoveryServices::RecoveryServices(AsioLoop& loop, const DaemonOptions& options, Database& db,
                                   VolumeTrees& trees, ApiDeps& deps, const std::string& unpack_path)
    : deps_(deps),
      host_(loop, unpack_path),
      restic_{loop, host_, deps.containers.host_files(), options.data_root + "/backup-cache", sha256_hex},
      engine_{restic_,     db,          deps.containers,   deps.volumes,     trees,
              deps.images, deps.layers, options.data_root, options.exec_root},
      documents_(loop, db, deps.swarm),
      backups_({loop, deps.entropy, deps.swarm, documents_, engine_, deps.system_info.node_name}),
      alerts_({loop, deps.entropy, deps.http, documents_, [this] { return list_problems(); },
               deps.system_info.node_name}) {
  deps_.backups = &backups_;
  deps_.alerts = &alerts_;
}

Result<> RecoveryServices::start() {
  TRYV(documents_.load());
  deps_.problems->more_checks.emplace_back([this](DoctorReport& report) { add_problems(report); });
  scope_.spawn(documents_.hand_over_to_swarm(stop_));
  backups_.start(scope_, stop_);
  alerts_.start(scope_, stop_);
  return {};
}

Task<DoctorReport> RecoveryServices::list_problems() {
  deps_.problems->probe_if_due();
  return deps_.problems->list();
}

void RecoveryServices::add_problems(DoctorReport& report) const {
  const BackupStatus status = read_backup_status(backups_.context());
  check_backup_status(status, documents_.store(), deps_.loop.wall_now(), report);
  alerts_.add_problems(report);
  if (status.target.empty() && !read_document<BackupSettings>(documents_.dormant_texts()).target.url.empty())
    report.hints.push_back(
        {.check = "backup",
         .message = "This machine's own backups and alerts have stopped since it joined a swarm.",
         .fix = "Make sure that the swarm has its own, which cover all nodes.",
         .commands = {"panal backup status"},
         .kind = "backup-dormant",
         .object = "host"});
}

}  // namespace panal
