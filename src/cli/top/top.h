// Implements `panal top` without a container argument: a live view of the cluster.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// On a terminal, it refreshes until a key or a signal stops it. Otherwise it prints the view once.
Result<int> run_cluster_top(Session& session);

}  // namespace panal::cli
