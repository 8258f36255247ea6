// The event loop: one thread with a callback queue and timers, and thread pools for blocking work. The daemon
// implements it on Asio (sys/loop), and the simulator on virtual time.
#pragma once
#include <functional>
#include <memory>

#include "base/task.h"
#include "base/time.h"
#include "io/event.h"

namespace panal {

using TimerId = uint64_t;

// Selects a thread pool. Each kind of blocking work has its own, so that work that may hang cannot delay
// urgent work.
enum class Lane {
  kQuick,    // Milliseconds: mounts, firewall rules, small files.
  kLong,     // Bound by the disk: large trees, whole filesystems.
  kRemote,   // Bound by another host, with a timeout: name lookups, connections.
  kShare,    // On paths that users name, where a call may never return. See io/shares.h.
  kRaftLog,  // Raft log writes, strictly in order.
};

class Loop {
 public:
  virtual ~Loop() = default;
  virtual MonoTime now() const = 0;
  virtual WallTime wall_now() const = 0;
  // Runs `fn` later on the loop's thread. Callbacks run in the order of posting.
  virtual void post(std::function<void()> fn) = 0;
  virtual TimerId call_at(MonoTime when, std::function<void()> fn) = 0;
  virtual void cancel(TimerId timer) = 0;
  // Runs `work` on a thread of the lane, and then `done` on the loop's thread. Work starts in FIFO order. The
  // queue needs no limit, because each coroutine waits for one job at a time.
  virtual void offload(std::function<void()> work, std::function<void()> done, Lane lane) = 0;
  void offload(std::function<void()> work, std::function<void()> done) {
    offload(std::move(work), std::move(done), Lane::kQuick);
  }

  TimerId call_after(Duration duration, std::function<void()> fn) {
    return call_at(now() + duration, std::move(fn));
  }

  auto sleep(Duration duration) {
    struct Awaiter {
      Loop* loop;
      Duration duration;
      bool await_ready() const { return false; }
      void await_suspend(std::coroutine_handle<> handle) {
        loop->call_after(duration, [handle] { handle.resume(); });
      }
      void await_resume() {}
    };
    return Awaiter{this, duration};
  }
  // Suspends the coroutine until the callbacks that are already queued have run.
  auto yield() {
    struct Awaiter {
      Loop* loop;
      bool await_ready() const { return false; }
      void await_suspend(std::coroutine_handle<> handle) {
        loop->post([handle] { handle.resume(); });
      }
      void await_resume() {}
    };
    return Awaiter{this};
  }
};

// Runs a blocking function on a thread pool and returns its result:
//   auto result = co_await blocking(loop, [path] { return read_file(path); });
template <class F>
auto blocking(Loop& loop, F work, Lane lane = Lane::kQuick) -> Task<std::invoke_result_t<F>> {
  using R = std::invoke_result_t<F>;
  struct Awaiter {
    Loop* loop;
    F* work;
    std::optional<R>* result;
    Lane lane;
    bool await_ready() const { return false; }
    void await_suspend(std::coroutine_handle<> handle) {
      loop->offload([w = work, r = result] { r->emplace((*w)()); }, [handle] { handle.resume(); }, lane);
    }
    void await_resume() {}
  };
  std::optional<R> result;
  co_await Awaiter{&loop, &work, &result, lane};
  co_return std::move(*result);
}

}  // namespace panal
