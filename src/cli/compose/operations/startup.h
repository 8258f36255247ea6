// Starts a project's containers in dependency order. A wait for a dependency blocks only the services that
// depend on it, and the number of requests is linear in the number of containers.
#pragma once
#include <atomic>

#include "cli/compose/operations/containers.h"
#include "compose/project.h"

namespace panal::compose {

struct StartOptions {
  std::vector<SelectedService> services;  // a dependency on any other service is not awaited
  std::string awaiting_service = {};  // one of `services` that waits for its dependencies and is not started
  bool requires_containers = false;   // an awaited dependency without containers is an error
  // If this is set, each service is first stopped with these options, once its dependencies are ready.
  std::optional<client::StopOptions> restart = {};
  int timeout_seconds = 0;  // for each awaited dependency; 0 is unlimited
  const std::atomic<bool>* cancelled = nullptr;
  // Returns whether a dependency on the service is still awaited although it is unhealthy.
  std::function<bool(const std::string& service)> may_become_healthy = nullptr;
  int max_restarts = 0;  // of an awaited dependency; 0 is unlimited
};

// Starts every container of these services that is not running. Returns the first error.
Result<> start_services(const Context& ctx, const Project& project, const StartOptions& options);
// Waits until each container of these services is ready (see ContainerReadiness) or has exited with code 0.
// Running is not enough for a service that others wait for to complete. An unhealthy container or a nonzero
// exit code is an error. A timeout of 0 is unlimited, except for a container that keeps restarting.
Result<> wait_until_ready(const Context& ctx, const Project& project, const std::vector<std::string>& names,
                          int timeout_seconds);

}  // namespace panal::compose
