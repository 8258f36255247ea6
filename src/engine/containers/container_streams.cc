#include "engine/containers/container_streams.h"

namespace panal {

Task<Result<std::unique_ptr<AttachStream>>> ContainerStreams::attach(LivePtr live, bool want_stdin,
                                                                     std::function<bool()> is_cancelled) {
  CO_TRYV(check_not_paused_for_attach(live->record));
  // The request is queued for the next start, which sets `ready`.
  const auto pending = std::make_shared<PendingAttach>();
  pending->want_stdin = want_stdin;
  live->pending_attaches.push_back(pending);
  while (!pending->ready && !live->removed) {
    // The container runs already, or its start had connected the queued requests before this one arrived.
    if (lifecycle::is_active(live->state())) {
      std::erase(live->pending_attaches, pending);
      co_return co_await host_.runtime.attach(host_.paths.dir(live->record), want_stdin);
    }
    // The timeout lets the loop poll `is_cancelled`.
    co_await live->changed.wait(host_.loop, 1s);
    if (is_cancelled && is_cancelled()) break;
  }
  std::erase(live->pending_attaches, pending);
  co_return std::move(pending->stream);
}

Result<> ContainerStreams::resize(const LivePtr& live, int rows, int columns) {
  const Container& c = live->record;
  if (c.state.phase != Phase::kRunning) return fail(not_running_error(c));
  host_.runtime.resize(host_.paths.dir(c), rows, columns);
  events_.emit(c, "resize", {{"height", std::to_string(rows)}, {"width", std::to_string(columns)}});
  return {};
}

Task<void> connect_pending_attaches(const ContainerHost& host, LivePtr live) {
  const std::string bundle = host.paths.dir(live->record);
  for (const auto& pending : std::exchange(live->pending_attaches, {})) {
    // After a failure, the stream stays null, and attach() returns that.
    if (auto stream = co_await host.runtime.attach(bundle, pending->want_stdin))
      pending->stream = std::move(*stream);
    pending->ready = true;
  }
}

void fail_pending_attaches(LiveContainer& live) {
  for (const auto& pending : std::exchange(live.pending_attaches, {})) pending->ready = true;
}

}  // namespace panal
