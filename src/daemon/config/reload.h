// SIGHUP: what of the configuration may change while the daemon runs.
#pragma once
#include "daemon/config/options.h"

namespace panal {

/// Takes Docker's reloadable settings over; the rest waits for the next start.
void apply_reloadable_options(DaemonOptions& current, const DaemonOptions& reloaded);
/// The settings as the event "reload" tells them.
std::map<std::string, std::string> reload_attributes(const DaemonOptions& options);

}  // namespace panal
