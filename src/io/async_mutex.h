// A FIFO mutex for coroutines on one event loop:
//   auto lock = co_await mutex.lock(loop);
#pragma once
#include <deque>

#include "io/loop.h"

namespace panal {

class AsyncMutex {
 public:
  class Guard {
   public:
    Guard(AsyncMutex* mutex, Loop* loop) : mutex_(mutex), loop_(loop) {}
    Guard(Guard&& other) noexcept : mutex_(std::exchange(other.mutex_, nullptr)), loop_(other.loop_) {}
    ~Guard() { release(); }
    void release() {
      if (auto* mutex = std::exchange(mutex_, nullptr)) mutex->unlock(*loop_);
    }

   private:
    AsyncMutex* mutex_;
    Loop* loop_;
  };

  auto lock(Loop& loop) {
    struct Awaiter {
      AsyncMutex* mutex;
      Loop* loop;
      bool await_ready() {
        if (mutex->locked_) return false;
        mutex->locked_ = true;
        return true;
      }
      void await_suspend(std::coroutine_handle<> handle) { mutex->waiters_.push_back(handle); }
      Guard await_resume() { return Guard(mutex, loop); }
    };
    return Awaiter{this, &loop};
  }
  bool locked() const { return locked_; }

 private:
  void unlock(Loop& loop) {
    if (waiters_.empty()) {
      locked_ = false;
      return;
    }
    auto next = waiters_.front();  // The lock passes directly to this waiter.
    waiters_.pop_front();
    loop.post([next] { next.resume(); });
  }

  bool locked_ = false;
  std::deque<std::coroutine_handle<>> waiters_;
};

}  // namespace panal
