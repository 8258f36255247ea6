// Relates the items of a backup to the services of a swarm.
#pragma once
#include "model/backups.h"
#include "store/store.h"

namespace panal {

// Returns the services that mount a volume or a directory, or that may do so through a template.
std::vector<const Service*> services_needing(const Store& store, const BackupItem& item);

}  // namespace panal
