#include "daemon/recovery_services.h"

#include "api/doctor/problem_monitor.h"
#include "base/log.h"
#include "base/shell_words.h"
#include "doctor/volume_backup_check.h"
#include "recovery/backups/problems.h"
#include "recovery/backups/setup.h"
#include "recovery/document_repair.h"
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

static std::vector<Problem> find_document_problems(const Documents& documents, const ApiDeps& deps) {
  // The list ends with this daemon's own socket.
  const std::vector<std::string>& sockets = deps.containers.read_api().full_sockets;
  return check_documents(documents.texts(), sockets.empty() ? "SOCKET" : shell_quote(sockets.back()));
}

static Task<void> log_document_problems(const Documents& documents, const ApiDeps& deps, CancelToken& stop) {
  do {
    for (const Problem& problem : find_document_problems(documents, deps))
      log::error("failed to read a stored document", {{"error", problem.message}});
  } while (co_await sleep_unless_cancelled(deps.loop, 10min, stop));
}

Result<> RecoveryServices::start() {
  TRYV(documents_.load(restore_document_names));
  deps_.problems->more_checks.emplace_back([this](DoctorReport& report) { add_problems(report); });
  scope_.spawn(documents_.hand_over_to_swarm(stop_));
  scope_.spawn(log_document_problems(documents_, deps_, stop_));
  backups_.start(scope_, stop_);
  alerts_.start(scope_, stop_);
  return {};
}

Task<DoctorReport> RecoveryServices::list_problems() {
  deps_.problems->probe_if_due();
  return deps_.problems->list();
}

void RecoveryServices::add_problems(DoctorReport& report) const {
  for (Problem& problem : find_document_problems(documents_, deps_))
    report.problems.push_back(std::move(problem));
  const auto status = read_backup_status(backups_.context());
  if (status) check_backup_status(*status, documents_.store(), deps_.loop.wall_now(), report);
  if (const Store* store = documents_.store(); status && store)
    check_volumes_have_backups(
        *store, status->target.empty() ? BackupsConfigured::kNo : BackupsConfigured::kYes, report);
  alerts_.add_problems(report);
  const auto dormant = read_document<BackupSettings>(documents_.dormant_texts());
  if (status && status->target.empty() && (!dormant || !dormant->target.url.empty()))
    report.hints.push_back(
        {.kind = ProblemKind::kBackupDormant,
         .message = "This machine's own backups and alerts have stopped since it joined a swarm.",
         .fix = "Make sure that the swarm has its own, which cover all nodes.",
         .commands = {"panal backup status"},
         .object = "host"});
}

}  // namespace panal
