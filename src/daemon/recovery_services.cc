#include "daemon/recovery_services.h"

#include "base/log.h"
#include "base/shell_words.h"
#include "ca/http_ingress/local_store.h"
#include "doctor/volume_backup_check.h"
#include "monitor/problem_monitor.h"
#include "recovery/backups/problems.h"
#include "recovery/backups/setup.h"
#include "recovery/document_repair.h"
#include "recovery/dormant_objects.h"
#include "recovery/node/removed_mounts.h"
#include "recovery/node/standalone.h"
#include "recovery/project/commands.h"
#include "recovery/rehearsal_report.h"
#include "recovery/restore/problems.h"
#include "sys/backup/tree_reader.h"
#include "sys/disk/read_path_facts.h"
#include "sys/tls/sha256_digest.h"

namespace panal {

RecoveryServices::RecoveryServices(AsioLoop& loop, const DaemonOptions& options, Database& db,
                                   VolumeTrees& trees, LocalCertificateStore& certificates, ApiDeps& deps,
                                   const std::string& unpack_path)
    : deps_(deps),
      host_(loop, deps.volumes.shares(), unpack_path),
      suspension_locks_(loop),
      restic_{loop,
              host_,
              deps.containers.host_files(),
              deps.volumes.shares(),
              options.data_root + "/backup-cache",
              sha256_hex},
      engine_{restic_,
              db,
              deps.containers,
              deps.volumes,
              trees,
              deps.images,
              deps.layers,
              deps.networks,
              deps.image_pull,
              certificates,
              options.data_root,
              options.exec_root,
              deps.system_info.id,
              read_path_facts,
              read_live_tree,
              mover_,
              run_home_client,
              suspension_locks_},
      objects_(loop, deps.swarm),
      backups_({loop, deps.entropy, deps.swarm, objects_, engine_, deps.system_info.node_name,
                [this](const BackupAttempt& attempt) { backup_attempted.emit(attempt); }}),
      alerts_({loop, deps.entropy, deps.http, objects_, [this] { return list_problems(); },
               deps.system_info.node_name, [this](const AlertMessage& message) { alerted.emit(message); }}),
      removed_mounts_(record_removed_mounts(engine_)) {
  deps_.backups = &backups_;
  deps_.alerts = &alerts_;
  certificates.has_rehearsal = [this] {
    return objects_.is_rehearsal() || has_rehearsal_containers(deps_.containers);
  };
}

static std::vector<Problem> find_document_problems(const ObjectStore& objects, const ApiDeps& deps) {
  // The list ends with this daemon's own socket.
  const std::vector<std::string>& sockets = deps.containers.read_api().full_sockets;
  return check_documents(objects.table(), sockets.empty() ? "SOCKET" : shell_quote(sockets.back()));
}

static Task<void> log_document_problems(const ObjectStore& objects, const ApiDeps& deps, CancelToken& stop) {
  do {
    for (const Problem& problem : find_document_problems(objects, deps))
      log::error("failed to read a stored document", {{"error", problem.message}});
  } while (co_await sleep_unless_cancelled(deps.loop, 10min, stop));
}

// Logs once after each join or start.
static Task<void> log_dormant_objects(const ObjectStore& objects, const ApiDeps& deps, CancelToken& stop) {
  bool has_logged = false;
  do {
    if (!deps.swarm.is_member()) has_logged = false;
    if (has_logged || !deps.swarm.is_connected() || objects.dormant_table().empty()) continue;
    has_logged = true;
    DoctorReport report;
    check_dormant_objects(objects.dormant_table(), objects.table(), report);
    for (const Problem& hint : report.hints)
      log::warn("this node's own settings do not apply in a swarm", {{"detail", hint.message}});
  } while (co_await sleep_unless_cancelled(deps.loop, 5s, stop));
}

Result<> RecoveryServices::start() {
  TRYV(objects_.load_local(engine_.db));
  deps_.problems->more_checks.emplace_back([this](DoctorReport& report) { add_problems(report); });
  scope_.spawn(objects_.run(stop_));
  scope_.spawn(log_document_problems(objects_, deps_, stop_));
  scope_.spawn(log_dormant_objects(objects_, deps_, stop_));
  backups_.start(scope_, stop_);
  alerts_.start(scope_, stop_);
  return {};
}

Task<DoctorReport> RecoveryServices::list_problems() {
  deps_.problems->probe_if_due();
  return deps_.problems->list();
}

void RecoveryServices::add_problems(DoctorReport& report) const {
  for (Problem& problem : find_document_problems(objects_, deps_))
    report.problems.push_back(std::move(problem));
  const auto status = read_backup_status(backups_.context());
  if (status) check_restore(status->restore, objects_.store(), report);
  if (status)
    check_backup_status(*status, objects_.store(), deps_.swarm.node_id(), deps_.loop.wall_now(), report);
  if (const Store* store = objects_.store(); status && store)
    check_volumes_have_backups(
        *store, status->target.empty() ? BackupsConfigured::kNo : BackupsConfigured::kYes, report);
  project_restore::check_progress(objects_.table(), report);
  alerts_.add_problems(report);
  if (objects_.is_rehearsal())
    report_rehearsal(objects_.store(), report);
  else if (has_rehearsal_containers(deps_.containers))
    report.notes.emplace_back(
        "This node orders no certificates for containers while it has those of a rehearsal.");
  check_dormant_objects(objects_.dormant_table(), objects_.table(), report);
  check_former_swarm(objects_.table(), restic_.files, report);
}

}  // namespace panal
