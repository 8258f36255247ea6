// Searches of directories that containers may write to meanwhile. They block.
#pragma once
#include <fts.h>

#include <functional>
#include <string>

#include "base/time.h"

namespace panal {

// Returns false if a part of the tree cannot be read. It passes over files that vanish meanwhile.
bool visit_live_tree(std::string dir, const std::function<void(const FTSENT&)>& visit);

// See BackupHost.
bool tree_has_unusual_link(const std::string& dir);
bool layer_has_injected_file(const std::string& layer, WallTime container_created);

}  // namespace panal
