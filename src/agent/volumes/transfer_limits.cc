#include "agent/volumes/transfer_limits.h"

#include <algorithm>

namespace panal {

// A transfer may catch up this much, so that its own pauses do not keep it below the rate.
static constexpr Duration kMaxBurst = 100ms;

// Returns true if the waiter may start now: it is a final copy, or a slot is free and no waiter is more
// urgent.
bool TransferLimits::is_next(Waiters::iterator waiter) const {
  if ((*waiter)().urgency == Urgency::kFinalCopy) return true;
  return running_ < kMaxTransfers &&
         std::ranges::min_element(waiters_, {}, [](const auto& priority) { return priority(); }) == waiter;
}

Task<std::unique_ptr<TransferLimits::Slot>> TransferLimits::acquire(std::function<Priority()> priority,
                                                                    std::shared_ptr<CancelToken> cancel,
                                                                    Duration timeout) {
  const auto waiter = waiters_.insert(waiters_.end(), std::move(priority));
  const auto may_start = [&] { return !cancel->is_cancelled() && is_next(waiter); };
  const bool has_slot = co_await changed_.wait_until(loop_, may_start, timeout, cancel.get());
  auto slot = has_slot ? std::make_unique<Slot>(*this) : nullptr;
  waiters_.erase(waiter);
  // With this waiter gone, another one may be first in line.
  reconsider();
  co_return slot;
}

Task<void> TransferLimits::throttle(size_t bytes) {
  if (bytes_per_second_ <= 0) co_return;
  const MonoTime now = loop_.now();
  busy_until_ =
      std::max(busy_until_, now - kMaxBurst) + Duration(1s) * static_cast<int64_t>(bytes) / bytes_per_second_;
  if (busy_until_ > now) co_await loop_.sleep(busy_until_ - now);
}

}  // namespace panal
