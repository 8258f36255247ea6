// Waits until a service has converged, and prints its progress to stderr. An interrupt ends the wait but not
// the operation.
#pragma once
#include <functional>

#include "client/swarm.h"

namespace panal::cli {

struct ServiceWaitOptions {
  bool quiet = false;
  // Set by --wait. The wait gives up on stalled tasks, and returns 2 after an automatic rollback. An
  // interrupt terminates the process.
  bool strict = false;
  bool expects_rollback = false;  // The user requested a rollback, so its completion is a success.
  // Lets --rebalance also wait for the tasks to move. It returns a progress line, or an empty string once the
  // condition holds.
  std::function<Result<std::string>(const client::ServiceInfo& service)> extra_condition = nullptr;
};

// Returns 0 if the service converged or the user interrupted the wait, and 1 after an automatic rollback.
// `strict` changes the last two cases. A paused update is an error, and so are tasks that have failed and
// will not be restarted.
Result<int> wait_for_service(const client::Client& client, const std::string& id,
                             const ServiceWaitOptions& options);

}  // namespace panal::cli
