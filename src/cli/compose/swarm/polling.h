// Reads a deployment again and again, also across the election of a leader and the restart of a daemon.
#pragma once
#include <thread>

#include "cli/compose/swarm/options.h"
#include "client/stacks.h"

namespace panal::compose {

// The user has ended the wait for a deployment that the swarm has received.
inline constexpr ErrorReason kLeftRunning{"the swarm continues"};

inline constexpr Duration kDeploymentPollInterval = 250ms, kDaemonOutageTimeout = 30s;

// Repeats `read` until the daemon responds with a result or a refusal, or the user gives up.
auto read_despite_outage(const auto& read, const DeployOptions& options) {
  const MonoTime deadline = std::chrono::steady_clock::now() + kDaemonOutageTimeout;
  for (;; std::this_thread::sleep_for(kDeploymentPollInterval)) {
    auto response = read();
    if (response || client::is_refusal(response.error()) || options.is_cancelled() ||
        std::chrono::steady_clock::now() >= deadline)
      return response;
  }
}

// Receives each state of a deployment, and returns whether to wait for the next.
using DeploymentObserver = std::function<Result<bool>(const client::DeploymentInfo&)>;
// Returns the last state.
Result<client::DeploymentInfo> poll_deployment(const client::StackApi& api, const std::string& id,
                                               const DeployOptions& options,
                                               const DeploymentObserver& observe);

}  // namespace panal::compose
