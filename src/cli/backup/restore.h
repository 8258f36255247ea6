// Implements `panal backup restore`.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

inline constexpr Flag kBackupRestoreFlags[] = {
    {"advertise-addr", 0, FlagType::kString,
     "Address that other nodes use to reach this node (IP or INTERFACE, with an optional :PORT)"},
    {"data-path-addr", 0, FlagType::kString,
     "IP address or interface for overlay network traffic (default: the advertised address)"},
    {"exclude", 0, FlagType::kStringList,
     "Mount of --project that keeps its present data, such as db or ./library"},
    {"group", 0, FlagType::kBool, "Also restore the other volumes of the tasks and containers of --volume"},
    {"in-place", 0, FlagType::kBool, "Put the file or directory of --path back, and keep what it replaces"},
    {"include", 0, FlagType::kStringList,
     "Mount of --project to restore although others use it, or the ID of the copy to use"},
    {"listen-addr", 0, FlagType::kString,
     "Address to listen on for swarm management traffic (IP or INTERFACE, with an optional :PORT)"},
    {"node", 0, FlagType::kString,
     "Node whose copy of --volume to use, or the lost node that --to-node replaces"},
    {"output", 'o', FlagType::kString, "Write the file of --path here instead of to stdout"},
    {"path", 0, FlagType::kString,
     "Restore only this file or directory of --volume (default: to stdout, a directory as a tar archive)"},
    {"project", 0, FlagType::kString,
     "Return this stack or Compose project to the data and the release of a backup"},
    {"surviving", 0, FlagType::kStringList,
     "Node that will join again with its data, which then wins over the backup"},
    {"test", 0, FlagType::kBool,
     "Test the restore without alerts, certificate orders, scheduled jobs or backups"},
    {"to", 0, FlagType::kString,
     "Restore --volume as another volume or into an empty directory, or --path to this path on the node"},
    {"to-node", 0, FlagType::kString, "Restore on this node (default: where the service looks for --volume)"},
    {"undo", 0, FlagType::kBool, "Return --project to its data and release from before its last restore"},
    {"volume", 0, FlagType::kString,
     "Restore only this volume, the bind mount with this path, or the item with this ID"},
    {"yes", 'y', FlagType::kBool, "Restore --project without asking"},
};

Result<int> restore_backup(Session& session);

}  // namespace panal::cli
