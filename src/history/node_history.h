// Records what happens on this node, and responds to queries about it. Nothing here can fail a container's
// operation or the daemon's start. It must be created before the containers are adopted, and live until the
// process exits.
#pragma once
#include "history/container_records.h"
#include "history/logs/retained_logs.h"
#include "history/records/journal.h"
#include "history/swarm_events.h"
#include "model/alert_settings.h"
#include "model/backups.h"
#include "monitor/sampler.h"
#include "node/swarm_node.h"

namespace panal::history {

class NodeHistory {
 public:
  struct Deps {
    Loop& loop;
    Containers& containers;
    SwarmNode& swarm;
    std::string data_root, hostname, boot_id;
  };
  explicit NodeHistory(Deps deps);

  void start() { scope_.spawn(run()); }
  void stop();
  void record_alert(const AlertMessage& message);
  void record_backup(const BackupAttempt& attempt);

  // The nodes in the report are unset.
  Task<Result<Report>> respond(Query query);

 private:
  Workload this_node() const { return {OwnerKind::kNode, plain_name(deps_.hostname)}; }
  RetainedLogs::Deps log_deps();
  void record_reboot();
  void on_container_event(const Container& container, const std::string& action);
  Task<void> hold_log(LivePtr live);
  Task<void> run();
  Task<void> record_usage();
  Task<Result<Report>> search_logs(Query query);
  Task<Result<Report>> remove(Query query);

  const Deps deps_;
  const std::string directory_ = deps_.data_root + "/history";
  Journal journal_;
  RetainedLogs logs_;
  ContainerEventMapper container_events_;
  SwarmEventMapper swarm_events_;
  bool has_started_ = false;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal::history
