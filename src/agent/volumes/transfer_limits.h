// Limits the volume transfers of one direction to two at a time and to a shared rate. Among those that wait,
// moves come first, and then the replica with the oldest data.
#pragma once
#include <list>

#include "io/cancel_token.h"
#include "io/loop.h"

namespace panal {

class TransferLimits {
 public:
  static constexpr size_t kMaxTransfers = 2;

  // The final copy of a move never waits, because its task is down.
  enum class Urgency { kFinalCopy, kMove, kReplication, kVerification };
  struct Priority {
    Urgency urgency = Urgency::kReplication;
    WallTime synced_at = {};
    auto operator<=>(const Priority&) const = default;
  };

  // Permits one transfer until it is destroyed.
  class Slot {
   public:
    explicit Slot(TransferLimits& limits) : limits_(limits) { ++limits_.running_; }
    Slot(const Slot&) = delete;
    Slot& operator=(const Slot&) = delete;
    ~Slot() {
      --limits_.running_;
      limits_.reconsider();
    }

   private:
    TransferLimits& limits_;
  };

  explicit TransferLimits(Loop& loop) : loop_(loop) {}

  // Returns null after the timeout or a cancellation. The priority may change during the wait.
  Task<std::unique_ptr<Slot>> acquire(std::function<Priority()> priority, std::shared_ptr<CancelToken> cancel,
                                      Duration timeout);
  // Call it when a priority may have changed.
  void reconsider() { changed_.notify(loop_); }

  // 0 means no limit.
  void set_rate(int64_t bytes_per_second) { bytes_per_second_ = bytes_per_second; }
  // Waits until the rate permits this many more bytes.
  Task<void> throttle(size_t bytes);

 private:
  using Waiters = std::list<std::function<Priority()>>;
  bool is_next(Waiters::iterator waiter) const;

  Loop& loop_;
  size_t running_ = 0;
  Waiters waiters_;
  Event changed_;
  int64_t bytes_per_second_ = 0;
  MonoTime busy_until_;  // when all bytes counted so far will have been sent at the configured rate
};

}  // namespace panal
