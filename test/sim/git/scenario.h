// The simulator of deployments from Git. It runs the real poller, commands and reports on virtual time. A
// seed determines the pushes, the user's commands and the failures of the leader and of the server. Once
// those end, each project must be in the state that its files call for, and a poll must write nothing.
// No project may be deployed twice for one change, or get an older push after a newer one.
#pragma once
#include <cstdint>
#include <string>

namespace panal::git_sim {

// Returns the first violation, or "".
std::string run_seed(uint64_t seed, bool verbose);

}  // namespace panal::git_sim
