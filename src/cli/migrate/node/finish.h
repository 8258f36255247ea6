// Deletes the state that a node has kept for a rollback.
#pragma once
#include "cli/migrate/node/host.h"
#include "cli/migrate/node/journal.h"

namespace panal::cli::migrate {

// Returns the objects that only Docker has, as KIND/NAME.
std::vector<std::string> list_left_behind(const Journal& journal);
// It may be repeated after a crash.
Result<> finish_migration(const Host& host, Journal& journal);

}  // namespace panal::cli::migrate
