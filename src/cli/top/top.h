// `panal top`: the cluster, live.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

/// On a terminal until a key or signal ends it; else once, as text.
Result<int> run_cluster_top(Session& session);

}  // namespace panal::cli
