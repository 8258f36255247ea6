#include "daemon/history_services.h"

#include "api/history/routes.h"
#include "daemon/system_info.h"
#include "monitor/problem_monitor.h"

namespace panal {

static std::unique_ptr<history::NodeHistory> make_node_history(const DaemonOptions& options, ApiDeps& deps) {
  if (!options.history) return nullptr;
  return std::make_unique<history::NodeHistory>(history::NodeHistory::Deps{
      deps.loop, deps.containers, deps.swarm, options.data_root, deps.system_info.node_name, boot_id()});
}

HistoryServices::HistoryServices(const DaemonOptions& options, Api& api, RecoveryServices& recovery)
    : node_(make_node_history(options, api.deps())),
      swarm_(api.deps().swarm, node_.get(), api.deps().system_info.node_name) {
  history::add_routes(api, swarm_);
  if (!node_) return;
  recovery.alerted.subscribe_permanently(std::bind_front(&history::NodeHistory::record_alert, node_.get()));
  recovery.backup_attempted.subscribe_permanently(
      std::bind_front(&history::NodeHistory::record_backup, node_.get()));
  api.deps().problems->explain = [this, &loop = api.deps().loop](DoctorReport& report) {
    return swarm_.explain(report, loop.wall_now());
  };
}

void HistoryServices::start() {
  if (node_) node_->start();
}

void HistoryServices::stop() {
  if (node_) node_->stop();
}

}  // namespace panal
