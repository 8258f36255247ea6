// Decides what a whole restore starts with: the swarm, and the copy that each owner gets. It does no I/O.
#pragma once
#include "io/entropy.h"
#include "model/backup_settings.h"
#include "store/store.h"

namespace panal {

// Lists the items to restore. `backup` is the swarm as it was backed up, and null if there was none.
// Afterwards, an item's owners are those that get this copy.
RestoreState begin_restore(const BackupManifest& manifest, const Store* backup);
// Call it before begin_restore(). It makes the services of these nodes also wait for what the backup lacks.
void add_uncovered_data(const Store& backup, const std::vector<std::string>& survivors,
                        BackupManifest& manifest);
// Removes all that belongs to the lost machines. Only the tables are valid afterwards.
void forget_nodes(Store& backup, Entropy& entropy);
// Keeps the copy of a cluster volume from writing to the original's backup directory.
void remove_backup_options(Labels& options);
void remove_backup_options(Store& backup);

// Whether the first of two records at one place is the one to restore.
bool is_better_record(const BackupItem& a, const BackupItem& b);
// Returns what the next backup must know about the restore.
std::vector<ItemDecision> conclude_restore(const RestoreState& restore);

}  // namespace panal
