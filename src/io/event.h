// A condition variable for coroutines, and waits that end early when a token is cancelled. An Event has no
// state of its own: a notification wakes only the current waiters, which must check their condition again.
//
// In each wait, a null `cancel` means that nothing cancels it. Otherwise, the token must outlive the wait.
#pragma once
#include <list>

#include "base/task.h"
#include "base/time.h"
#include "io/cancel_token.h"

namespace panal {

class Loop;

class Event {
 public:
  Event() = default;
  Event(const Event&) = delete;
  Event& operator=(const Event&) = delete;
  ~Event();

  // Wakes all current waiters. They resume from the event loop, not inside this call.
  void notify(Loop& loop);
  // Returns true when notified, or false after the timeout or the cancellation.
  Task<bool> wait(Loop& loop, std::optional<Duration> timeout = std::nullopt, CancelToken* cancel = nullptr);
  // Checks `condition` now and after each notification. Returns true as soon as it holds, or false if it
  // does not hold at the timeout or the cancellation.
  Task<bool> wait_until(Loop& loop, std::function<bool()> condition,
                        std::optional<Duration> timeout = std::nullopt, CancelToken* cancel = nullptr);

 private:
  struct Waiter;
  std::list<Waiter*> waiters_;
};

// Returns false, at once, if `cancel` is or gets cancelled:
//   while (co_await sleep_unless_cancelled(loop, backoff.next_delay(), stop)) ...
Task<bool> sleep_unless_cancelled(Loop& loop, Duration duration, CancelToken& cancel);

// Works like Event::wait_until(), for a condition that has no Event.
Task<bool> poll_until(Loop& loop, Duration interval, std::function<bool()> condition,
                      std::optional<Duration> timeout = std::nullopt, CancelToken* cancel = nullptr);

}  // namespace panal
