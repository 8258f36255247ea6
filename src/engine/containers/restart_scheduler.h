// Decides when an automatic restart happens: after its backoff, after the daemon has adopted all containers,
// and after the containers that it depends on have started. Whether a container restarts at all is the
// decision of the lifecycle state machine.
#pragma once
#include "engine/containers/records.h"

namespace panal {

class RestartScheduler {
 public:
  // Called when a restart is due. The container may be in any state by then.
  using Restart = std::function<Task<void>(LivePtr)>;

  RestartScheduler(Loop& loop, const Records& records, Restart restart)
      : loop_(loop), records_(records), restart_(std::move(restart)) {}

  void schedule(const LivePtr& live, Duration delay);
  // A restart that is already due still calls Restart, which the state machine then ignores.
  void cancel_timer(const std::string& id);
  // Skips the backoff of the containers that depend on `started`.
  void on_started(const Container& started);
  // Awaiting this yields a lock guard. No restart begins until the guard is destroyed.
  auto suspend() { return suspension_.lock(loop_); }

  void shutdown() { stopping_ = true; }
  bool is_idle() const { return scope_.size() == 0; }

 private:
  Task<void> restart_when_ready(LivePtr live);

  Loop& loop_;
  const Records& records_;
  Restart restart_;
  std::map<std::string, TimerId> timers_;  // by container ID
  AsyncMutex suspension_;
  bool stopping_ = false;
  Scope scope_;
};

}  // namespace panal
