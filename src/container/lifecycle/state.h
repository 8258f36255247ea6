// The lifecycle state of a container, and the checks that commands make on it. The state is derived from the
// stored record and from what the running daemon remembers. A "run" is one execution of a container's
// process, from a start to its exit.
#pragma once
#include <optional>
#include <string_view>

#include "container/lifecycle/inputs.h"

namespace panal::lifecycle {

// The long action in progress. It is never stored: after a crash, the next daemon tears down every container
// that has no recorded run, and completes every recorded removal.
enum class Activity { kNone, kStarting, kExiting, kRemoving };

enum class HoldReason { kData, kDependency };
// Why an automatic restart that is due has not begun.
struct RestartHold {
  HoldReason reason = HoldReason::kData;
  std::string message;
  std::string awaited_mount = {};  // empty if it is unknown whether the data is there
  bool operator==(const RestartHold&) const = default;
};

// The part of the state that is lost with the daemon.
struct Memory {
  Activity activity = Activity::kNone;
  uint64_t exit_count = 0;   // of runs that are torn down; also identifies the current run
  bool stopping = false;     // the current run has received a stop request
  bool interrupted = false;  // the daemon is stopping the current run on its own
  bool removed = false;
  Duration backoff{0};  // the latest restart delay; 0 after a manual start or a long run
  // The pending restart is the first after an interruption, such as a reboot, rather than after a failure.
  bool resuming = false;
  std::optional<RestartHold> hold;  // only in the state kRestarting
  // The last state of the run that is being torn down. Lists show it until the teardown is done.
  std::optional<ContainerState> exiting_run;
  // These describe the start in progress.
  StartCause start_cause = StartCause::kStartCommand;
  DesiredState desired_before_start = DesiredState::kNone;  // restored if a start other than a restart fails
};

enum class State {
  kCreated,
  kStarting,
  kRunning,
  kPaused,
  kStopping,
  kExiting,
  kRestarting,  // waits for its backoff, its dependencies or its data
  kExited,
  kRemoving,
  kDead,  // a removal has failed and can be retried
  kRemoved,
};

State state_of(const Container& c, const Memory& memory);
std::string_view state_name(State state);

// The container has a process, and its resources are neither being set up nor torn down.
inline bool is_active(State state) {
  return state == State::kRunning || state == State::kPaused || state == State::kStopping;
}
// The container has no process, and will not get one without a command.
inline bool is_stopped(State state) {
  return state == State::kCreated || state == State::kExited || state == State::kDead;
}
// The container has, or may have, a process, mounts and network interfaces.
inline bool holds_resources(State state) {
  return is_active(state) || state == State::kStarting || state == State::kExiting;
}
inline bool is_marked_for_removal(State state) {
  return state == State::kRemoving || state == State::kDead || state == State::kRemoved;
}

}  // namespace panal::lifecycle

namespace panal {

// Returns the rest of the 100 ms after a start, in which the process may not have written output or installed
// signal handlers yet. Docker takes longer to respond to a start, so clients do not expect a signal or a log
// request to come too early.
Duration startup_grace_left(const Container& c, WallTime now);

Error not_running_error(const Container& c);
Error restarting_error(const Container& c);
// Fails for the container of a swarm task that has exited or failed to start. A task runs only once, and the
// swarm then replaces it.
Result<> check_not_finished_task(const Container& c);
Result<> check_can_exec(const Container& c);
Result<> check_not_paused_for_attach(const Container& c);

}  // namespace panal
