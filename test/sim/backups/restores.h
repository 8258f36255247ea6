// Carries out the real plans of a restore, and checks which data each task starts with.
#pragma once
#include "sim/backups/target.h"

namespace panal::backup_sim {

// Restores the newest backup of `lost` on new machines and on `survivors`, and resumes the backups.
Site restore_site(const Target& target, const Site& lost, std::vector<Machine> survivors);
// Does what `doctor` advises for a vanished item, unless that is refused.
void restore_older_copy(const Target& target, Site& site, Machine& machine, const BackupItem& item);
void restore_vanished(const Target& target, Site& site, const BackupItem& item);

}  // namespace panal::backup_sim
