// Feeds inputs to the lifecycle state machine (container/lifecycle/state_machine.h), stores its records and
// performs its actions. It makes no decisions of its own. The coroutine that has an input calls the state
// machine directly, so a transition costs no iteration of the event loop.
#pragma once
#include "container/lifecycle/state_machine.h"
#include "engine/containers/bundles.h"
#include "engine/containers/health_checks.h"
#include "engine/containers/remover.h"
#include "engine/containers/restart_scheduler.h"

namespace panal {

class LifecycleDriver {
 public:
  struct Deps {
    Records& records;
    ContainerEvents& events;
    Bundles& bundles;
    HealthChecks& health_checks;
    ContainerRemover& remover;
    DataDisks& disks;
  };
  LifecycleDriver(const ContainerHost& host, Deps deps);

  // Waits for the container's mutex, and handles `input` with everything that follows from it. Returns once
  // the actions are done and the record is synced, if that is required.
  Task<Result<>> handle(LivePtr live, lifecycle::Input input);
  // The same, for a caller that has taken the mutex, or for an input that needs none.
  Task<Result<>> handle_now(LivePtr live, lifecycle::Input input,
                            std::optional<AsyncMutex::Guard> lock = std::nullopt);

  // Awaiting this yields a guard. No automatic restart begins until the guard is destroyed.
  auto suspend_restarts() { return restarts_.suspend(); }
  // These set the flags of lifecycle::Context.
  void begin_stopping_containers() { stopping_containers_ = true; }
  void shutdown();
  bool is_idle() const { return scope_.size() == 0 && restarts_.is_idle(); }

 private:
  // One input from outside, and the inputs that its actions report.
  struct Operation {
    LivePtr live;
    std::optional<AsyncMutex::Guard> lock;
    std::vector<Database::WriteSequence> syncs;
  };

  // Computes the transition for one input, commits it, and performs its actions, which may call step() again
  // with their results. `also` changes other fields of the record in the same write as the transition.
  Task<Result<>> step(Operation& operation, lifecycle::Input input, Records::Edit also = nullptr);
  Result<> commit(Operation& operation, const lifecycle::Transition& transition, const Records::Edit& also);
  Task<Result<>> perform(Operation& operation, const lifecycle::Action& action);

  Task<Result<>> set_up(Operation& operation);
  Task<Result<>> start_process(Operation& operation);
  void announce_start(const LivePtr& live);
  Task<Result<>> freeze(Operation& operation);
  Task<Result<>> unfreeze(Operation& operation, lifecycle::Unfreeze action);
  Task<Result<>> await_exit(Operation& operation, lifecycle::AwaitExit action);
  Task<Result<>> tear_down(Operation& operation, lifecycle::TearDown action);
  Task<Result<>> remove(Operation& operation, lifecycle::Delete action);

  void set_hold(LiveContainer& live, std::optional<lifecycle::RestartHold> hold);

  // These report inputs for which no client waits.
  Task<void> restart(LivePtr live);
  Task<void> report_namespaces_replaced(LivePtr live);
  Task<void> report_health(LivePtr live, HealthResult result);

  const ContainerHost& host_;
  Deps deps_;
  RestartScheduler restarts_;
  bool stopping_containers_ = false;
  bool exiting_ = false;
  Scope scope_;
};

}  // namespace panal
