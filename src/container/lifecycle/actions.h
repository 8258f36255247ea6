// The outputs of the lifecycle state machine (state_machine.h). The actions of a transition run in order, and
// the first failure ends it. An action that has a result reports it as the next input.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <variant>

#include "container/lifecycle/inputs.h"

namespace panal::lifecycle {

// How a changed record reaches the database, from the weakest guarantee to the strongest.
enum class Write {
  kLazy,       // with the next change or at shutdown, so a daemon crash loses it
  kDelayed,    // within two seconds, unless the container is removed first
  kImmediate,  // at once, and retried in the background if the write fails
  kRequired,   // before the memory changes; if the write fails, the transition has no effect
};

// Publishes a Docker event.
struct Emit {
  std::string action;
  std::map<std::string, std::string> attributes;
};
struct NotifyWaiters {};
// Reports StartRequested after `delay`.
struct ScheduleRestart {
  Duration delay{0};
};
struct CancelRestart {};

// Sets up the root file system, the network and the init process. Reports SetupDone. If that or one of the
// following actions fails, it tears everything down and reports StartFailed.
struct SetUp {};
// Reports ProcessStarted.
struct StartProcess {};
// Starts the log processing, and informs the containers that link to this one or depend on it.
struct AnnounceStart {};
// Reports HealthProbed until the run ends.
struct StartHealthChecks {};

struct Sleep {
  Duration duration{0};
};
struct SendSignal {
  int signal = 0;
  bool must_succeed = false;
};
// Reports Frozen.
struct Freeze {};
// Reports Unfrozen. A failure is ignored unless it was `requested`.
struct Unfreeze {
  bool requested = false;
};
// Lets other commands run, and waits until `run` has exited and been torn down. On a timeout, it fails with
// `timeout_error`, or reports StopTimedOut if there is none.
struct AwaitExit {
  uint64_t run = 0;
  std::optional<Duration> timeout;
  std::optional<Error> timeout_error;
};
// Waits for the commands in progress, and then reports StopRequested.
struct RequestStop {};

// Releases the resources of a run. Reports TornDown.
struct TearDown {
  Write write = Write::kImmediate;  // for the released addresses and ports
};
// Deletes the files and the record. Reports Deleted or DeletionFailed.
struct Delete {
  Leftovers leftovers = Leftovers::kUnknown;
};
struct DeleteAnonymousVolumes {};

using Action = std::variant<Emit, NotifyWaiters, ScheduleRestart, CancelRestart, SetUp, StartProcess,
                            AnnounceStart, StartHealthChecks, Sleep, SendSignal, Freeze, Unfreeze, AwaitExit,
                            RequestStop, TearDown, Delete, DeleteAnonymousVolumes>;

}  // namespace panal::lifecycle
