// Connects the history to the daemon.
#pragma once
#include "daemon/recovery_services.h"
#include "history/swarm_history.h"

namespace panal {

// Must be created after the ProblemMonitor and before the containers are adopted, and must live until the
// process exits.
class HistoryServices {
 public:
  HistoryServices(const DaemonOptions& options, Api& api, RecoveryServices& recovery);

  void start();
  void stop();

 private:
  const std::unique_ptr<history::NodeHistory> node_;  // null if the history is off
  history::SwarmHistory swarm_;
};

}  // namespace panal
