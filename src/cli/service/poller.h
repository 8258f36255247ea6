// Reads what a wait needs to know about one service, and passes it to a ConvergenceTracker.
#pragma once
#include "cli/service/convergence.h"
#include "client/swarm.h"

namespace panal::cli {

inline constexpr std::chrono::milliseconds kWaitPollInterval{200};

class ServicePoller {
 public:
  ServicePoller(const client::Client& client, WaitPolicy policy)
      : client_(client), policy_(policy), tracker_(policy) {}

  // Completes `snapshot`, in which the caller has set the service. The status has a warning if the wait
  // succeeds although a port is closed.
  Result<WaitStatus> poll(ServiceSnapshot snapshot);

 private:
  std::optional<WorkloadVerdict> read_verdict(const client::ServiceInfo& service);
  void read_volume_progress(const client::ServiceInfo& service, MonoTime now);

  const client::Client& client_;
  WaitPolicy policy_;
  ConvergenceTracker tracker_;
  bool has_verdicts_ = true;
  std::optional<WorkloadVerdict> last_verdict_;
  std::string volume_progress_;
  MonoTime next_volume_poll_;
};

}  // namespace panal::cli
