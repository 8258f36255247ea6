// Gives the projects of a node in a backup their new home. It does no I/O.
#pragma once
#include "recovery/state/project_files.h"

namespace panal {

// Makes the successor the home of the former node's projects, and adds a note for each that changes its
// machine.
Command move_homes(const Store& store, const BackupNode& former, const Node& successor, WallTime now,
                   std::vector<std::string>& notes);
// Returns the releases of the projects that it moves.
HomeReleases list_moving_releases(const Store& store, const BackupNode& former,
                                  const std::string& successor_id);

}  // namespace panal
