// The settings that SIGHUP reloads while the daemon runs.
#pragma once
#include "daemon/config/options.h"

namespace panal {

// Copies the reloadable settings. The others take effect at the next start.
void apply_reloadable_options(DaemonOptions& current, const DaemonOptions& reloaded);
// Returns the attributes of the daemon's "reload" event.
std::map<std::string, std::string> reload_attributes(const DaemonOptions& options);

}  // namespace panal
