// Exponential backoff: each delay is twice the previous one, up to a limit.
#pragma once
#include <algorithm>

#include "base/time.h"

namespace panal {

// Returns `first`, doubled once for each earlier failure. `first` must be positive.
constexpr Duration backoff_delay(Duration first, Duration limit, uint64_t earlier_failures) {
  for (; earlier_failures > 0 && first < limit; --earlier_failures) first *= 2;
  return std::min(first, limit);
}

class Backoff {
 public:
  constexpr Backoff(Duration first, Duration limit) : first_(first), limit_(limit) {}

  // Counts a failure, and returns the time to wait before the next attempt.
  Duration next_delay() { return backoff_delay(first_, limit_, failures_++); }
  uint64_t failures() const { return failures_; }
  void reset() { failures_ = 0; }

 private:
  Duration first_;
  Duration limit_;
  uint64_t failures_ = 0;
};

}  // namespace panal
