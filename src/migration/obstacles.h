// Finds what prevents a rollback even with --force. It changes nothing.
#pragma once
#include "migration/host.h"
#include "migration/inventory.h"
#include "migration/journal.h"

namespace panal::migration {

// Each has its remedy. `panal` is empty if its daemon does not respond.
Result<std::vector<std::string>> find_obstacles(const Host& host, const Journal& journal,
                                                const Inventory& panal, bool may_use_old_copies);

}  // namespace panal::migration
