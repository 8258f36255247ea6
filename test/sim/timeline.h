// Virtual time. Each process has a SimLoop, and so does the world. The Timeline runs the earliest event of
// all loops, breaking ties by creation order. A crashed process is drained in isolation: its clock runs ahead
// while all its I/O fails, so that its coroutines finish and it can be destroyed.
#pragma once
#include <map>
#include <unordered_map>
#include <vector>

#include "io/loop.h"

namespace panal::sim {

class Timeline;

// The times in a cluster's trace count from here.
constexpr MonoTime kSimulationStart{std::chrono::seconds(1000)};

class SimLoop final : public Loop {
 public:
  // `wall_offset` is the error of the machine's wall clock. It must outlive the loop.
  SimLoop(Timeline& timeline, int id, const Duration* wall_offset);
  ~SimLoop() override;

  MonoTime now() const override;
  WallTime wall_now() const override;
  void post(std::function<void()> fn) override;
  TimerId call_at(MonoTime when, std::function<void()> fn) override;
  void cancel(TimerId timer) override;
  using Loop::offload;
  void offload(std::function<void()> work, std::function<void()> done, Lane lane) override;

  int id() const { return id_; }
  // Runs no event before `until`, like a paused virtual machine.
  void stall(MonoTime until) { stalled_until_ = until; }
  MonoTime stalled_until() const { return stalled_until_; }
  // Returns the duration of one background job.
  std::function<Duration()> work_duration = [] { return Duration(100us); };
  // Detaches the loop from the timeline and runs it until `done`. Returns false if that takes longer than
  // `limit`.
  bool drain_isolated(const std::function<bool()>& done, Duration limit);

 private:
  friend class Timeline;
  using Key = std::pair<MonoTime, uint64_t>;
  Key next_key() const;
  void run_next();

  Timeline& timeline_;
  const int id_;
  const Duration* wall_offset_;
  std::map<Key, std::function<void()>> queue_;
  std::unordered_map<TimerId, MonoTime> timers_;
  MonoTime stalled_until_{};
  std::optional<MonoTime> isolated_now_;  // Set by drain_isolated().
};

class Timeline {
 public:
  MonoTime now{};
  uint64_t events = 0;
  // The loop of the current or last event.
  int current = -1;
  std::function<void(int loop, uint64_t key)> on_event;

  // Runs the next event if it is due by `until`. Otherwise, advances the time to `until` and returns false.
  bool step(MonoTime until);
  uint64_t next_sequence() { return ++sequence_; }

 private:
  friend class SimLoop;
  std::vector<SimLoop*> loops_;
  uint64_t sequence_ = 0;
};

}  // namespace panal::sim
