// This node's records of the data that restores of projects have set aside. They are in the node's database.
//
// A record is written before its data moves, and counts only while something is at its place.
#pragma once
#include "model/project_restore.h"
#include "recovery/node/engine.h"

namespace panal::project_restore {

// Takes kReplacedSuffix or kRevertedSuffix.
inline std::string make_data_id(std::string_view suffix, const std::string& stamp) {
  return std::string(suffix.substr(1)) + stamp;
}

Task<Result<>> record_set_aside(const BackupEngine& engine, SetAsideMount mount);
// For data that has returned to its mount.
void forget_set_aside(const BackupEngine& engine, const std::string& saved_as);
// Whether a removal has begun, so that the files which remain are incomplete.
Result<bool> is_partly_removed(const BackupEngine& engine, const std::string& saved_as);

// The first call measures the data, which takes as long as a walk of its files.
Task<Result<std::vector<SetAsideMount>>> list_set_aside(const BackupEngine& engine);
// Removes nothing if a container mounts any of it.
Task<Result<>> remove_set_aside(const BackupEngine& engine, std::string project, std::string id);

// Returns the relative paths that a backup of the directory leaves out: checkpoints, and this data.
std::vector<std::string> list_backup_exclusions(const BackupEngine& engine, const std::string& dir);

}  // namespace panal::project_restore
