// Prints on stderr which writes a failover gives up.
#pragma once
#include "client/cluster_volumes.h"

namespace panal::cli {

void warn_about_failover(const client::VolumeFailover& failover);
// Returns a warning for each cluster volume that loses its primary if the node is removed. It returns none if
// the daemon does not report them.
std::vector<std::string> describe_node_removal(const client::Client& client, const std::string& node);

}  // namespace panal::cli
