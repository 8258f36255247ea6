// Internal to sys/crun: whose the standard streams of containers and execs become.
#pragma once
#include "io/runtime.h"

namespace panal {

/// crun makes the user of a process owner of what conmon gave it as standard streams. That is right for
/// pipes, and lets /dev/stdout be opened; but where there is no input, and with a terminal no output, it is
/// the host's /dev/null, whose mode that user could then change for everybody: root of a user namespace when
/// a container starts, any user of an exec. And an exec's pipes stay the host's root's in a user namespace.
/// Where this matters a shell stands before crun. Known of crun 1.8.
struct RuntimeWrapper {
  std::string before, after;  // script around crun's command line
  bool empty() const { return before.empty() && after.empty(); }
};

/// Whether the daemon has an oom_score_adj other than 0. Some conmon versions pass it on to the runtime, so
/// the shell resets it: a container must not inherit the daemon's protection from the OOM killer.
enum class DaemonOomScore { kDefault, kAdjusted };
DaemonOomScore daemon_oom_score();

RuntimeWrapper make_runtime_wrapper(const ConmonOptions& spec,
                                    DaemonOomScore daemon = DaemonOomScore::kDefault);
RuntimeWrapper make_runtime_wrapper(const RuntimeExecOptions& spec,
                                    DaemonOomScore daemon = DaemonOomScore::kDefault);

/// What conmon is to run as its runtime...
std::string runtime_program(const RuntimeWrapper& wrapper, const std::string& program);
/// ...and with which first arguments.
void add_runtime_script(std::vector<std::string>& argv, const RuntimeWrapper& wrapper,
                        const std::string& program);

}  // namespace panal
