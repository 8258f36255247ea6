// Waits with inotify until a directory has an entry, so that the daemon does not poll for one.
#pragma once
#include <string>
#include <vector>

#include "sys/loop/asio_loop.h"

namespace panal {

// Waits until at least one of the directories is not empty. The paths are absolute and need not exist. It
// returns at once if inotify is unavailable. The daemon waits in this way for the first volume plugin.
Task<void> wait_for_directory_entry(AsioLoop& loop, std::vector<std::string> dirs);

}  // namespace panal
