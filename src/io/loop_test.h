// Event loops for unit tests.
#pragma once
#include <deque>
#include <map>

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

// Runs callbacks, timers and offloaded work in order, when the test advances its virtual time.
class VirtualLoop final : public Loop {
 public:
  MonoTime now() const override { return now_; }
  WallTime wall_now() const override { return WallTime(now_.time_since_epoch()); }
  void post(std::function<void()> fn) override { call_at(now_, std::move(fn)); }
  TimerId call_at(MonoTime when, std::function<void()> fn) override {
    timers_[{std::max(when, now_), ++last_timer_}] = std::move(fn);
    return last_timer_;
  }
  void cancel(TimerId timer) override {
    std::erase_if(timers_, [timer](const auto& entry) { return entry.first.second == timer; });
  }
  void offload(std::function<void()> work, std::function<void()> done, Lane) override {
    post(std::move(work));
    post(std::move(done));
  }

  void advance(Duration duration) {
    const MonoTime end = now_ + duration;
    while (!timers_.empty() && timers_.begin()->first.first <= end) {
      const auto timer = timers_.extract(timers_.begin());
      now_ = timer.key().first;
      timer.mapped()();
    }
    now_ = end;
  }

 private:
  MonoTime now_{};
  TimerId last_timer_ = 0;
  std::map<std::pair<MonoTime, TimerId>, std::function<void()>> timers_;
};

}  // namespace panal::test
