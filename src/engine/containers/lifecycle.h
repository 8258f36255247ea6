// The commands that change the state of a container, and the runtime's reports about it. Each becomes one or
// more inputs of the lifecycle state machine, which decides what happens. The errors are Docker's, and
// kNotModified means that the container is already in the requested state.
#pragma once
#include "engine/containers/lifecycle_driver.h"

namespace panal {

enum class WaitUntil { kNotRunning, kNextExit, kRemoved };

class Lifecycle {
 public:
  struct Deps {
    const Records& records;
    ContainerEvents& events;
    LifecycleDriver& driver;
  };
  // Subscribes to the runtime's exits and OOM kills.
  Lifecycle(const ContainerHost& host, Deps deps);

  Task<Result<>> start(LivePtr live);
  // An unset timeout selects the container's stop timeout, and a negative one means no limit. An empty signal
  // selects the container's stop signal.
  Task<Result<>> stop(LivePtr live, std::optional<int> timeout_seconds, std::string signal);
  Task<Result<>> restart(LivePtr live, std::optional<int> timeout_seconds, std::string signal);
  // Waits for the exit only if the signal is SIGKILL, which is the default.
  Task<Result<>> kill(LivePtr live, std::string signal);
  Task<Result<>> pause(LivePtr live, lifecycle::PauseCause cause = lifecycle::PauseCause::kPauseCommand);
  Task<Result<>> unpause(LivePtr live);
  // `force` kills a running container first, and `volumes` includes its anonymous volumes.
  Task<Result<>> remove(LivePtr live, bool force, bool volumes);
  // Returns the exit code. `is_cancelled` may be null.
  Task<Result<int>> wait(LivePtr live, WaitUntil condition, std::function<bool()> is_cancelled);

  // These stop all containers in parallel, each within the shorter of its own timeout and `max_seconds`. A
  // negative value sets no limit. The desired states do not change, so the restart policies apply: after
  // interrupt_all() at once, and after stop_for_shutdown() when the next daemon starts.
  Task<void> interrupt_all(int max_seconds);
  Task<void> stop_for_shutdown(int max_seconds);
  // Kills the containers of builds, whose results are lost with the daemon.
  Task<void> kill_build_containers();
  bool is_idle() const { return scope_.size() == 0; }

 private:
  Task<void> stop_all(lifecycle::StopCause cause, int max_seconds);
  Task<Result<>> stop_and_start(LivePtr live, lifecycle::StopRequested request);
  Task<void> on_exit(std::string id);
  Task<void> on_oom_kill(std::string id);

  const ContainerHost& host_;
  Deps deps_;
  Scope scope_;
};

}  // namespace panal
