// What the commands on the engine as a whole do, by file.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

// inspect.cc
Result<int> inspect_anything(Session& s);
// info.cc, version.cc
Result<int> show_info(Session& s);
Result<int> show_version(Session& s);
// usage.cc
Result<int> show_usage(Session& s);
// events.cc
Result<int> show_events(Session& s);
Result<int> carry_stdio(Session& s);
// line/shells.cc
Result<int> print_completion(Session& s);

}  // namespace panal::cli
