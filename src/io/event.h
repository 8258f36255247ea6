// A condition variable for coroutines. It has no state of its own: a notification wakes only the current
// waiters, which must then check their condition again.
#pragma once
#include <list>

#include "base/task.h"
#include "base/time.h"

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
  // Returns true when notified, or false when `timeout` expires first.
  Task<bool> wait(Loop& loop, std::optional<Duration> timeout = std::nullopt);

 private:
  struct Waiter;
  std::list<Waiter*> waiters_;
};

}  // namespace panal
