// What the commands on the engine as a whole do, by file.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// inspect.cc
Result<int> inspect_any_object(Session& session);
// info.cc, version.cc
Result<int> show_info(Session& session);
Result<int> show_version(Session& session);
// usage.cc
Result<int> show_disk_usage(Session& session);
// events.cc
Result<int> show_events(Session& session);
Result<int> dial_stdio(Session& session);
// line/shells.cc
Result<int> print_completion(Session& session);

}  // namespace panal::cli
