// The inputs of the lifecycle state machine (state_machine.h): commands, the results of actions, and what the
// kernel reports.
#pragma once
#include <optional>
#include <string>
#include <variant>

#include "base/result.h"
#include "container/lifecycle/restart_policy.h"
#include "model/container.h"

namespace panal::lifecycle {

enum class StartCause { kStartCommand, kRestartCommand, kRestartPolicy };
// kInterruption is a stop that no user requested, so the restart policy still applies afterwards.
enum class StopCause { kStopCommand, kRestartCommand, kInterruption };
// A pause for a commit is recorded, so that the next daemon unpauses the container if this one exits first.
enum class PauseCause { kPauseCommand, kCommit };
// What may remain of a container after teardown. kUnknown means that a file operation keeps its root file
// system mounted, or that a step has failed.
enum class Leftovers { kFilesOnly, kUnknown };

// Commands.

struct StartRequested {
  StartCause cause = StartCause::kStartCommand;
};
struct StopRequested {
  StopCause cause = StopCause::kStopCommand;
  std::optional<int> timeout_seconds;  // unset for the container's own; negative for no limit
  std::string signal;                  // empty for the container's own
};
struct KillRequested {
  std::string signal;  // empty for SIGKILL
};
struct PauseRequested {
  PauseCause cause = PauseCause::kPauseCommand;
};
struct UnpauseRequested {};
// Checks a removal before a forced one kills the container. RemovalStarted follows.
struct RemoveRequested {
  bool force = false;
};
struct RemovalStarted {
  bool volumes = false;  // includes the anonymous volumes
};

// The results of actions.

// The init process exists and waits for the start. `state` has its PID, cgroup and root IDs.
struct SetupDone {
  ContainerState state;
};
struct ProcessStarted {};
// The start has failed, and its resources have been torn down. `state` has the phase from before the start.
struct StartFailed {
  ContainerState state;
  Error error;
  Leftovers leftovers = Leftovers::kUnknown;
};
struct Frozen {};
struct Unfrozen {
  bool requested = false;  // by `unpause`, rather than to deliver a signal
};
struct StopTimedOut {};
struct TornDown {
  Leftovers leftovers = Leftovers::kUnknown;
};
// The files and the record are gone.
struct Deleted {};
struct DeletionFailed {};

// Observations.

struct Exited {
  int exit_code = 0;
  bool oom_killed = false;
  Trigger trigger = Trigger::kExit;
  bool lost_in_reboot = false;  // a reboot ended the run, so the restart policy treats it as interrupted
  bool has_no_status = false;   // nothing recorded the exit, so `exit_code` is a substitute
};
struct OomKilled {};
struct HealthProbed {
  HealthResult result;
};
// A container whose namespaces `run` has joined has started again, in new namespaces.
struct NamespacesReplaced {
  uint64_t run = 0;
};
// At startup, the daemon has found the process of the recorded run.
struct FoundRunning {
  bool frozen = false;
};
// At startup, the daemon has found no recorded run, and has torn down whatever a start may have left.
struct FoundStopped {};

using Input = std::variant<StartRequested, StopRequested, KillRequested, PauseRequested, UnpauseRequested,
                           RemoveRequested, RemovalStarted, SetupDone, ProcessStarted, StartFailed, Frozen,
                           Unfrozen, StopTimedOut, TornDown, Deleted, DeletionFailed, Exited, OomKilled,
                           HealthProbed, NamespacesReplaced, FoundRunning, FoundStopped>;

}  // namespace panal::lifecycle
