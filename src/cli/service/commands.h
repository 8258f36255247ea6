// Declares the handlers of the `service` commands, grouped by the file that defines them.
#pragma once
#include "cli/command/session.h"
#include "client/swarm.h"

namespace panal::cli {

// lifecycle.cc
Result<int> create_service(Session& session);
Result<int> update_service(Session& session);
Result<int> scale_services(Session& session);
Result<int> remove_services(Session& session);
// list.cc
Result<int> list_services(Session& session);
Result<int> list_service_tasks(Session& session);
// Prints the list for `service ls` and `stack services`. The services must include their task counts.
Result<int> print_services(Session& session, const std::vector<client::ServiceInfo>& services);
// logs.cc
Result<int> show_service_logs(Session& session);
// inspect.cc
Result<int> inspect_services(Session& session);

}  // namespace panal::cli
