// Decides when an automatic restart happens: after its backoff, after the daemon has adopted all containers,
// and after the containers that it depends on have started. The container of a deployed project also waits
// for its data, and after a boot for its `depends_on`. Whether a container restarts at all is the decision of
// the lifecycle state machine.
#pragma once
#include "engine/containers/data_disks.h"

namespace panal {

class RestartScheduler {
 public:
  using Hold = std::optional<lifecycle::RestartHold>;
  struct Deps {
    const Records& records;
    DataDisks& disks;
    // Called when a restart is due. The container may be in any state by then.
    std::function<Task<void>(LivePtr)> restart;
    // Called when the reason for which a restart waits has changed. It must set Memory::hold.
    std::function<void(LiveContainer&, Hold)> on_hold;
  };
  RestartScheduler(const ContainerHost& host, Deps deps) : host_(host), deps_(std::move(deps)) {}

  void schedule(const LivePtr& live, Duration delay);
  // A restart that has stopped waiting still calls `restart`, which the state machine then ignores.
  void cancel(const LivePtr& live);
  // Skips the backoff of the containers that depend on `started`.
  void on_started(const Container& started);
  // Awaiting this yields a lock guard. No restart begins until the guard is destroyed.
  auto suspend() { return suspension_.lock(host_.loop); }

  void shutdown();
  bool is_idle() const { return scope_.size() == 0; }

 private:
  Task<void> restart_when_ready(LivePtr live);
  Task<void> wait_for_data(LivePtr live, CancelToken& cancel);
  Task<void> wait_for_depends_on(LivePtr live, CancelToken& cancel);
  Task<void> wait_for_start_dependencies(LivePtr live, const CancelToken& cancel);
  Task<bool> apply_hold(LivePtr live, Hold hold, CancelToken& cancel);
  void set_hold(LiveContainer& live, Hold hold);
  bool is_deployed(const Container& c) const;

  const ContainerHost& host_;
  Deps deps_;
  std::map<std::string, TimerId> timers_;                      // by container ID
  std::map<std::string, std::shared_ptr<CancelToken>> waits_;  // of the restarts that are due, by ID
  AsyncMutex suspension_;
  bool stopping_ = false;
  Scope scope_;
};

}  // namespace panal
