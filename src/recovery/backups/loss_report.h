// Decides which of the last copies that a backup keeps are reported. It does no I/O.
//
// | The item's data has vanished, and                              | Its last copy is    |
// |----------------------------------------------------------------|---------------------|
// | A person has restored a copy in its place, or chosen another   | Kept                |
// | Its label says that it is a spool directory                    | Kept                |
// | New data at its place, or of its containers, has its content   | Kept                |
// | Anything else, or the comparison has failed                    | Kept and reported   |
#pragma once
#include "model/backup_settings.h"

namespace panal {

// The indices of a vanished item, and of present data that may have its content.
struct SuccessorCandidate {
  size_t vanished = 0, present = 0;
};

// `manifest` has its new copies. Each pair appears only once, in the backup that first has both.
std::vector<SuccessorCandidate> find_successor_candidates(const BackupManifest& previous,
                                                          const BackupManifest& manifest);
// Ends the reports of the items with these indices, whose content is present, and those of spool directories.
// Each replaces the copy that its place has kept for the same reason, so the indices change.
void supersede_items(const std::vector<size_t>& continued, BackupManifest& manifest);
// Whether the next backup is going to end the item's report because of that decision.
bool ends_report(const ItemDecision& decision, const BackupItem& vanished);

}  // namespace panal
