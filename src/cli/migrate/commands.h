// The commands behind `panal migrate`. Each drives an agent on every node, and keeps no state of its own.
// docs/internals/migration.md describes the steps.
#pragma once
#include "cli/command/session.h"
#include "migration/node_link.h"

namespace panal::cli::migrate {

Result<int> migrate_to_panal(Session& session);
Result<int> migrate_back(Session& session);
Result<int> finish(Session& session);

// Returns all nodes to Docker. The first link is that of the first manager, or of the only host.
Result<> roll_back(const migration::Links& links);

}  // namespace panal::cli::migrate
