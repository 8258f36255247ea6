// Implements `node paths`, and prints the warnings about public addresses and NAT.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

Result<int> list_node_paths(Session& session);
// Prints the warnings about public addresses and NAT to stderr. It prints nothing if the daemon does not
// report paths.
void print_exposure_warnings(const Session& session);

}  // namespace panal::cli
