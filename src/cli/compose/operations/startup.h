// Starts a project's containers in dependency order. A wait for a dependency blocks only the services that
// depend on it, and the number of requests is linear in the number of containers.
#pragma once
#include <atomic>

#include "cli/compose/operations/containers.h"
#include "compose/project.h"

namespace panal::compose {

struct StartOptions {
  std::vector<std::string> services;
  bool ignores_other_services = false;  // dependencies outside `services` are not awaited
  bool requires_containers = false;     // an awaited dependency without containers is an error
  int timeout_seconds = 0;              // for each awaited dependency; 0 is unlimited
  const std::atomic<bool>* cancelled = nullptr;
};

// Starts every container of these services that is not running. Returns the first error.
Result<> start_services(const Context& ctx, const Project& project, const StartOptions& options);
// Waits until the `depends_on` conditions of one service are met. Starts nothing.
Result<> wait_for_dependencies(const Context& ctx, const Project& project, const std::string& service);
// Waits until each container of these services is healthy, is running without a health check, or has exited
// with code 0. Running is not enough for a service that others wait for to complete. An unhealthy container
// or a nonzero exit code is an error. A timeout of 0 is unlimited.
Result<> wait_until_ready(const Context& ctx, const Project& project, const std::vector<std::string>& names,
                          int timeout_seconds);

}  // namespace panal::compose
