// Renders the screen of `panal status`. It does no I/O.
#pragma once
#include <string>

#include "model/status_report.h"

namespace panal::cli {

// Returns about 40 lines at most. Only a command is ever wider than `columns`, so that it can be pasted. A
// report without nodes stands for a daemon that has given no status.
std::string render_status(const StatusReport& status, size_t columns);
// Returns a text such as "41% of 7.8GiB".
std::string format_share(uint64_t used_bytes, uint64_t total_bytes);

}  // namespace panal::cli
