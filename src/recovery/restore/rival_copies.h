// Finds the places for which a restore has two plausible copies, and takes a person's choice. It does no I/O.
//
// That happens if data was reported as lost, and something else has since been backed up in its place. The
// newer copy may be the real data, or a database that has initialized itself while its disk was absent.
#pragma once
#include "model/backups.h"

namespace panal {

// Whether a restore that would take `chosen` must ask about `other`, a record of the same place.
bool is_rival(const BackupItem& chosen, const BackupItem& other);
// `command` lacks only an item's ID.
std::string explain_rivals(const std::vector<const BackupItem*>& copies, std::string_view command);

// Makes each item wait that has a rival, until a person has chosen.
void defer_contested_items(RestoreState& restore);
// Answers the question that the restore has about the item with that ID. Returns that item, or null if it has
// none.
const BackupItem* choose_copy(RestoreState& restore, const std::string& id);

}  // namespace panal
