// Finds what has changed under Panal since the migration, which a rollback would revert.
#pragma once
#include "cli/migrate/node/host.h"
#include "cli/migrate/node/inventory.h"

namespace panal::cli::migrate {

// Records the objects that Panal has after the migration.
Result<> save_baseline(const Inventory& panal);
// Returns entries such as "container web was changed".
Result<std::vector<std::string>> list_changes(const Inventory& panal);

}  // namespace panal::cli::migrate
