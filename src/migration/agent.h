// The process that acts on one node for `panal migrate`, as root. While it runs, it holds the node's lock.
//
// It reads one request on each line of stdin, with a Step and its arguments. It writes lines with a Progress
// text, and then one with the Result or an Error. It exits at the end of its input, or if the command's empty
// lines stop.
#pragma once
#include <string>

namespace panal::migration {

int run_agent(const std::string& bin_dir);
// Runs as a systemd unit. Whenever no agent holds the lock, it completes or undoes an interrupted migration.
int run_guard(const std::string& bin_dir);

}  // namespace panal::migration
