// Wraps the runtime in a shell script where crun would set the wrong owner of the standard streams or the
// wrong OOM score. Internal to sys/crun.
#pragma once
#include "io/runtime.h"

namespace panal {

// crun 1.8 makes the process's user the owner of its standard streams. That is right for pipes, and lets it
// open /dev/stdout. But without input, or with a terminal, a stream is the host's /dev/null, whose mode that
// user could then change for the whole host. This affects the root of a user namespace at a start, and any
// user of an exec. Also, an exec's pipes stay owned by the host's root in a user namespace.
struct RuntimeWrapper {
  std::string before, after;  // shell code around crun's command line
  bool empty() const { return before.empty() && after.empty(); }
};

// Whether the daemon has an oom_score_adj other than 0. Some conmon versions pass it on to the runtime, so
// the shell resets it: a container must not inherit the daemon's protection from the OOM killer.
enum class DaemonOomScore { kDefault, kAdjusted };
DaemonOomScore daemon_oom_score();

// These return the shell code that a container or an exec needs. It is empty if the runtime can run directly.
RuntimeWrapper make_runtime_wrapper(const ConmonOptions& spec,
                                    DaemonOomScore daemon = DaemonOomScore::kDefault);
RuntimeWrapper make_runtime_wrapper(const RuntimeExecOptions& spec,
                                    DaemonOomScore daemon = DaemonOomScore::kDefault);

// Returns the executable that conmon runs as its runtime.
std::string runtime_program(const RuntimeWrapper& wrapper, const std::string& program);
// Adds the arguments that make the shell run the script.
void add_runtime_script(std::vector<std::string>& argv, const RuntimeWrapper& wrapper,
                        const std::string& program);

}  // namespace panal
