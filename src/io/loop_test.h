// Event loops for unit tests of code that only reads, writes and offloads work.
#pragma once
#include <deque>

#include "io/loop.h"

namespace panal::test {

// Runs posted and offloaded work immediately. Time stands still and timers never fire.
class ImmediateLoop : public Loop {
 public:
  MonoTime now() const override { return {}; }
  WallTime wall_now() const override { return {}; }
  void post(std::function<void()> fn) override { fn(); }
  TimerId call_at(MonoTime, std::function<void()>) override { return 0; }
  void cancel(TimerId) override {}
  void offload(std::function<void()> work, std::function<void()> done, Lane) override {
    work();
    done();
  }
};

// Queues offloaded work until the test runs it, so that a test can simulate a crash before a write. Timers
// are queued too if `timers` is set.
class ManualLoop final : public ImmediateLoop {
 public:
  std::deque<std::pair<std::function<void()>, std::function<void()>>> work;
  bool timers = false;
  void offload(std::function<void()> job, std::function<void()> done, Lane) override {
    work.emplace_back(std::move(job), std::move(done));
  }
  TimerId call_at(MonoTime, std::function<void()> fn) override {
    if (timers) work.emplace_back([] {}, std::move(fn));
    return 0;
  }
  void run_one() {
    auto [job, done] = std::move(work.front());
    work.pop_front();
    job();
    done();
  }
  void run() {
    while (!work.empty()) run_one();
  }
};

}  // namespace panal::test
