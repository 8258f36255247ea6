// Decides how a whole backup is restored: what the new swarm starts with, where each item goes, and which
// tasks wait meanwhile. It does no I/O. `store` is null outside a swarm.
//
// The scheduler places tasks as usual, and their data follows them.
#pragma once
#include "io/entropy.h"
#include "model/backups.h"
#include "store/store.h"

namespace panal {

// Lists the items to restore. `backup` is the swarm as it was backed up.
RestoreState begin_restore(const BackupManifest& manifest, const Store* backup);
// Removes all that belongs to the lost machines. Only the tables are valid afterwards.
void forget_nodes(Store& backup, Entropy& entropy);

RestoreHolds find_restore_holds(const RestoreState& restore);
// Sets the step of each item that has neither ended nor started. A pending item with a node can start there.
// `restore` has the running items, too.
void place_items(const Store* store, const std::string& own_id, const std::string& own_name,
                 RestoreState& restore);

}  // namespace panal
