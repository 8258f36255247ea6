// `panal top`: the cluster, live.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

/// On a terminal until a key or signal ends it; else once, as text.
Result<int> watch_cluster(Session& s);

}  // namespace panal::cli
