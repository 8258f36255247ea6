// Deletes the state that a node has kept for a rollback.
#pragma once
#include "migration/host.h"
#include "migration/journal.h"

namespace panal::migration {

// Fails unless Panal serves without anything that finish_migration() deletes. Sets Journal::used_paths.
Result<HostSurvey> prepare_finish(const Host& host, Journal& journal);
// Deletes only what Docker has created, and reports the rest. It may be repeated after a crash.
Result<> finish_migration(const Host& host, Journal& journal);
// Fails if the host has lost anything since prepare_finish().
Result<> verify_finish(const Host& host, const Journal& journal, const HostSurvey& before);
// Describes the data that a purge of Docker's packages would delete.
Result<std::vector<std::string>> find_purge_risks(const Host& host);
// Describes the units that the removal of those packages would stop.
Result<std::vector<std::string>> list_removal_effects(const Host& host);

}  // namespace panal::migration
