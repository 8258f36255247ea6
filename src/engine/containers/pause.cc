// Pauses and unpauses containers through the cgroup freezer.
#include "base/log.h"
#include "engine/containers/containers.h"

namespace panal {

Task<Result<>> Containers::pause(LivePtr live, PauseReason reason) {
  auto lock = co_await live->mutex.lock(loop_);
  if (live->record.state.phase == Phase::kPaused)
    co_return fail(Code::kConflict, "Container " + live->record.id + " is already paused");
  if (live->record.state.phase != Phase::kRunning) co_return std::unexpected(not_running_error(live->record));
  const bool for_commit = reason == PauseReason::kCommit;
  if (for_commit || live->record.paused_for_commit)  // so that the next daemon unpauses it
    CO_TRYV(
        records_.update(live, [for_commit](Container& record) { record.paused_for_commit = for_commit; }));
  CO_TRYV(co_await runtime_.pause(live->record.id));
  records_.update_best_effort(live, [](Container& record) { record.state.phase = Phase::kPaused; });
  emit_event(live->record, "pause");
  co_return Result<>{};
}

Task<Result<>> Containers::unpause(LivePtr live) {
  auto lock = co_await live->mutex.lock(loop_);
  if (live->record.state.phase != Phase::kPaused)
    co_return fail(Code::kConflict, "Container " + live->record.id + " is not paused");
  CO_TRYV(co_await runtime_.resume(live->record.id));
  records_.update_best_effort(live, [](Container& record) {
    record.state.phase = Phase::kRunning;
    record.paused_for_commit = false;
  });
  emit_event(live->record, "unpause");
  co_return Result<>{};
}

// The commit for which the container was paused ended with the previous daemon.
static Task<void> unpause_after_commit(Containers& containers, LivePtr live) {
  if (auto resumed = co_await containers.unpause(live); !resumed)
    log::warn("msg=\"failed to unpause the container after copying files\" container={} error=\"{}\"",
              live->record.id, resumed.error().message);
}

// The kernel's state wins, because the previous daemon may have died between the freeze and the write.
void Containers::adopt_pause(LivePtr live) {
  const Container& c = live->record;
  const bool frozen = runtime_.is_frozen(cgroup(c));
  if (frozen != (c.state.phase == Phase::kPaused))
    records_.update_best_effort(live, [frozen](Container& record) {
      record.state.phase = frozen ? Phase::kPaused : Phase::kRunning;
    });
  if (frozen && c.paused_for_commit) scope_.spawn(unpause_after_commit(*this, live));
}

}  // namespace panal
