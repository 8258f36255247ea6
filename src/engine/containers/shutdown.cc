// Stops containers when the daemon exits or the host shuts down.
#include <algorithm>

#include "base/log.h"
#include "engine/containers/containers.h"

namespace panal {

// A negative number of seconds means no limit.
static int stop_timeout(const Container& c, int max_seconds) {
  const int configured = c.config.stop_timeout.value_or(10);
  if (max_seconds < 0) return configured;
  return configured < 0 ? max_seconds : std::min(configured, max_seconds);
}

Task<void> Containers::stop_all(int max_seconds) {
  stopping_with_daemon_ = true;
  std::vector<LivePtr> running;
  for (const auto& [id, live] : containers_)
    if (is_running(live->record.state.phase)) running.push_back(live);
  Scope stops;
  const auto stop_one = [this, max_seconds](LivePtr live) -> Task<void> {
    (void)co_await stop(live, stop_timeout(live->record, max_seconds), "");
  };
  for (const auto& live : running) stops.spawn(stop_one(live));
  co_await stops.join();
}

// The desired state does not change, so restart policies start the containers again after the adoption.
Task<void> Containers::stop_adopted(int max_seconds) {
  const auto stop_one = [this, max_seconds](LivePtr live) -> Task<void> {
    auto lock = co_await live->mutex.lock(loop_);
    if (!is_up(live->record.state.phase)) co_return;
    live->interrupted = true;
    const auto stopped =
        co_await stop_locked(live, stop_timeout(live->record, max_seconds), "", std::nullopt, lock);
    if (!stopped)
      log::warn(
          "msg=\"failed to stop a container that the previous daemon left running\" container={} "
          "error=\"{}\"",
          live->record.id, stopped.error().message);
  };
  Scope stops;
  for (const auto& [id, live] : std::map(containers_)) stops.spawn(stop_one(live));
  co_await stops.join();
}

void Containers::shutdown() {
  stopping_ = true;
  conmon_pool_.shutdown();
  logs_.shutdown();
  records_.flush();
}

Task<void> Containers::kill_build_containers() {
  std::vector<LivePtr> running;
  for (const auto& [id, live] : containers_)
    if (live->record.is_build_step && is_up(live->record.state.phase)) running.push_back(live);
  for (const auto& live : running) (void)co_await kill(live, "KILL");
}

}  // namespace panal
