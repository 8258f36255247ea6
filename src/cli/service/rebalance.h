// Implements `service update --rebalance`, which spreads a service's tasks evenly over the nodes once.
#pragma once
#include "cli/command/session.h"
#include "client/swarm_types.h"

namespace panal::cli {

// Reports whether any given flag changes the service's spec. If none does, --rebalance sends no update.
bool has_spec_flags(const Args& args);
// Returns a progress line, or an empty string if the rebalance has finished.
Result<std::string> describe_rebalance(const client::ServiceInfo& service);

}  // namespace panal::cli
