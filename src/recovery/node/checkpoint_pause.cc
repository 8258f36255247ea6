#include "recovery/node/checkpoint_pause.h"

#include "base/log.h"

namespace panal {

// It outlasts a backup's stop and its pause of the default length.
static constexpr Duration kOtherPauseTimeout = 2min;

static bool is_paused_for_copy(const Container& container) {
  return container.state.phase == Phase::kPaused && container.paused_for_commit;
}

void CheckpointPause::record(Error error) {
  if (result_) result_ = fail(std::move(error));
}

Task<void> CheckpointPause::hold(LivePtr live) {
  const Container& container = live->record;
  if (!is_up(container.state.phase)) {
    AsyncMutex::Guard guard = co_await live->mutex.lock(engine_.restic.loop);
    if (!is_up(container.state.phase)) {
      held_starts_.push_back(std::move(guard));
      co_return;
    }
  }
  if (container.state.phase == Phase::kPaused) co_return;
  // As during a commit, the ingress keeps a paused container, and its health check does not fail.
  const auto paused = co_await engine_.containers.lifecycle().pause(live, lifecycle::PauseCause::kCommit);
  if (paused)
    paused_.push_back(std::move(live));
  else if (container.state.phase == Phase::kRunning)
    record(wrap("pause container " + container.name, paused.error()));
}

Task<Result<>> CheckpointPause::begin(std::set<std::string> ids, std::set<std::string> projects) {
  lock_ = co_await engine_.suspension_locks.acquire({ids, std::move(projects)}, kOtherPauseTimeout);
  if (!lock_) co_return fail(Code::kTimeout, "a backup or another deployment keeps the containers paused");

  Scope scope;
  for (const std::string& id : ids)
    if (LivePtr live = engine_.containers.records().get(id)) scope.spawn(hold(std::move(live)));
  co_await scope.join();

  const auto on_run = [this](const Container& container) {
    if (lock_->exclusive.contains(container.id))
      record({Code::kConflict, "container " + container.name + " has not stayed paused"});
  };
  for (const auto& [id, live] : engine_.containers.all())
    if (live->record.state.phase == Phase::kRunning) on_run(live->record);
  events_ = engine_.containers.events().emitted.subscribe(
      [on_run](const Container& container, const std::string& action) {
        // A stop lets a paused container run, so that it can handle its signal.
        if (action == "unpause" || action == "kill" || action == "start") on_run(container);
      });
  co_return result_;
}

Task<void> CheckpointPause::resume(LivePtr live) {
  if (!is_paused_for_copy(live->record)) co_return;
  const auto resumed = co_await engine_.containers.lifecycle().unpause(live);
  if (!resumed && is_paused_for_copy(live->record))
    log::error("failed to resume a container after a checkpoint",
               {{"container", live->record.id}, {"error", resumed.error().message}});
}

Task<Result<>> CheckpointPause::end() {
  events_.reset();
  held_starts_.clear();
  Scope scope;
  for (const LivePtr& live : paused_) scope.spawn(resume(live));
  co_await scope.join();
  lock_.reset();
  co_return result_;
}

}  // namespace panal
