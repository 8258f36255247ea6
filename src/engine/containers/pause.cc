// Containers that stand still.
#include "base/log.h"
#include "engine/containers/containers.h"

namespace panal {

Task<Result<>> Containers::pause(LivePtr live, Pause why) {
  auto held = co_await live->mutex.lock(loop_);
  if (live->c.state.phase == Phase::kPaused)
    co_return fail(Code::kConflict, "Container " + live->c.id + " is already paused");
  if (live->c.state.phase != Phase::kRunning) co_return std::unexpected(not_running(live->c));
  const bool to_copy = why == Pause::kToCopy;
  if (to_copy || live->c.paused_to_copy)  // a daemon's death must not leave it so
    CO_TRYV(records_.change(live, [to_copy](Container& r) { r.paused_to_copy = to_copy; }));
  CO_TRYV(co_await runtime_.pause(live->c.id));
  records_.note(live, [](Container& r) { r.state.phase = Phase::kPaused; });
  event(live->c, "pause");
  co_return Result<>{};
}

Task<Result<>> Containers::unpause(LivePtr live) {
  auto held = co_await live->mutex.lock(loop_);
  if (live->c.state.phase != Phase::kPaused)
    co_return fail(Code::kConflict, "Container " + live->c.id + " is not paused");
  CO_TRYV(co_await runtime_.resume(live->c.id));
  records_.note(live, [](Container& r) {
    r.state.phase = Phase::kRunning;
    r.paused_to_copy = false;
  });
  event(live->c, "unpause");
  co_return Result<>{};
}

// The copy for which the container was paused ended with the daemon.
static Task<void> thaw(Containers& containers, LivePtr live) {
  if (auto goes_on = co_await containers.unpause(live); !goes_on)
    log::warn("msg=\"failed to unpause the container after copying files\" container={} error=\"{}\"",
              live->c.id, goes_on.error().message);
}

// The kernel knows whether it stands still; the daemon may have died between that and its record.
void Containers::adopt_pause(LivePtr live) {
  const Container& c = live->c;
  const bool frozen = runtime_.frozen(cgroup(c));
  if (frozen != (c.state.phase == Phase::kPaused))
    records_.note(live,
                  [frozen](Container& r) { r.state.phase = frozen ? Phase::kPaused : Phase::kRunning; });
  if (frozen && c.paused_to_copy) scope_.spawn(thaw(*this, live));
}

}  // namespace panal
