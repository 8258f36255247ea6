// Finds what has changed under Panal since the migration, which a rollback would revert.
#pragma once
#include "migration/host.h"
#include "migration/inventory.h"

namespace panal::migration {

// Records the objects that Panal has after the migration.
Result<> save_baseline(const Inventory& panal);
// Returns entries such as "container web was changed".
Result<std::vector<std::string>> list_changes(const Inventory& panal);
// Describes the features in use that Docker lacks, and that no object in the inventory shows. The node must
// be a manager, or in no swarm.
Result<std::vector<std::string>> list_lost_features(const client::Client& panal, Scope scope);

}  // namespace panal::migration
