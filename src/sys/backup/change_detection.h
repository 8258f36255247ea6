// Finds out whether restic may skip the files that look unchanged to it. BackupHost describes the results.
// All calls block.
#pragma once
#include "io/backup_host.h"

namespace panal {

Result<PreparedPass> prepare_live_tree(const std::string& dir, EarlierPass earlier);
TreeSurvey survey_live_tree(const std::string& dir, WallTime since);
bool is_entry_gone_or_changed(const std::string& path, WallTime since);
Result<bool> manifest_mtimes_show_all_changes(const std::string& old_path, const std::string& new_path);

}  // namespace panal
