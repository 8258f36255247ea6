// Finds what has changed under Panal since the migration, which a rollback would revert.
#pragma once
#include "migration/host.h"
#include "migration/inventory.h"

namespace panal::migration {

// Records the objects that Panal has after the migration.
Result<> save_baseline(const Inventory& panal);
// Returns entries such as "container web was changed".
Result<std::vector<std::string>> list_changes(const Inventory& panal);

}  // namespace panal::migration
