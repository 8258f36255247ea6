#include "io/event.h"

#include "io/loop.h"

namespace panal {

static bool is_cancelled(const CancelToken* token) { return token && token->is_cancelled(); }

// Lives in the frame of the waiting coroutine. The first of notification, timeout and cancellation detaches
// it from all three, so that the coroutine resumes once.
struct Event::Waiter {
  Event* event;  // Null once detached.
  Loop& loop;
  std::optional<Duration> timeout;
  CancelToken* cancel;
  std::coroutine_handle<> handle{};
  std::list<Waiter*>::iterator position{};
  TimerId timer = 0;
  bool notified = false;

  void detach() {
    std::exchange(event, nullptr)->waiters_.erase(position);
    if (timer) loop.cancel(timer);
    if (cancel) cancel->remove_callback(this);
  }
  void wake() {
    if (!event) return;  // Another callback of the cancelled token has notified the event.
    detach();
    loop.post([handle = handle] { handle.resume(); });
  }

  bool await_ready() const { return is_cancelled(cancel); }
  void await_suspend(std::coroutine_handle<> waiting) {
    handle = waiting;
    position = event->waiters_.insert(event->waiters_.end(), this);
    if (cancel) cancel->on_cancel(this, [this] { wake(); });
    if (timeout)
      timer = loop.call_after(*timeout, [this] {
        timer = 0;
        detach();
        handle.resume();
      });
  }
  bool await_resume() const { return notified; }
};

Event::~Event() { CHECK(waiters_.empty()); }

void Event::notify(Loop& loop) {
  std::vector<std::coroutine_handle<>> handles;
  while (!waiters_.empty()) {
    Waiter& waiter = *waiters_.front();
    waiter.notified = true;
    waiter.detach();
    handles.push_back(waiter.handle);
  }
  for (const auto handle : handles) loop.post([handle] { handle.resume(); });
}

Task<bool> Event::wait(Loop& loop, std::optional<Duration> timeout, CancelToken* cancel) {
  Waiter waiter{this, loop, timeout, cancel};
  co_return co_await waiter;
}

Task<bool> Event::wait_until(Loop& loop, std::function<bool()> condition, std::optional<Duration> timeout,
                             CancelToken* cancel) {
  const MonoTime start = loop.now();
  while (!condition()) {
    const auto remaining = timeout ? std::optional(*timeout - (loop.now() - start)) : std::nullopt;
    if (is_cancelled(cancel) || (remaining && *remaining <= 0s)) co_return false;
    (void)co_await wait(loop, remaining, cancel);
  }
  co_return true;
}

Task<bool> sleep_unless_cancelled(Loop& loop, Duration duration, CancelToken& cancel) {
  Event never;
  (void)co_await never.wait(loop, duration, &cancel);
  co_return !cancel.is_cancelled();
}

Task<bool> poll_until(Loop& loop, Duration interval, std::function<bool()> condition,
                      std::optional<Duration> timeout, CancelToken* cancel) {
  const MonoTime start = loop.now();
  Event never;
  while (!condition()) {
    const Duration remaining = timeout ? *timeout - (loop.now() - start) : interval;
    if (is_cancelled(cancel) || remaining <= 0s) co_return false;
    (void)co_await never.wait(loop, std::min(interval, remaining), cancel);
  }
  co_return true;
}

}  // namespace panal
