// The commands behind `panal migrate`. Each drives an agent on every node, and keeps no state of its own.
// docs/internals/migration.md describes the steps.
#pragma once
#include "base/time.h"
#include "cli/command/session.h"
#include "migration/node_link.h"

namespace panal::cli::migrate {

Result<int> migrate_to_panal(Session& session);
Result<int> migrate_back(Session& session);
Result<int> finish(Session& session);

// Returns all nodes to Docker. The first link is that of the first manager, or of the only host. Fails unless
// everything works again within the timeout.
Result<> roll_back(const migration::Links& links, Duration timeout);
Result<Duration> read_timeout_flag(const Args& args);

}  // namespace panal::cli::migrate
