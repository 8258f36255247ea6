// Declares the handlers of the `system` commands, grouped by the file that defines them.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// inspect.cc
Result<int> inspect_any_object(Session& session);
// info.cc, version.cc
Result<int> show_info(Session& session);
Result<int> show_version(Session& session);
// disk_usage.cc
Result<int> show_disk_usage(Session& session);
// events.cc
Result<int> show_events(Session& session);
Result<int> dial_stdio(Session& session);
// completion_scripts.cc
Result<int> print_completion(Session& session);

}  // namespace panal::cli
