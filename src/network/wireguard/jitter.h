// Pseudorandom numbers that keep the timers of two nodes from running in lockstep. The sequence depends only
// on the seed, and is not suitable for secrets.
#pragma once
#include "base/time.h"

namespace panal::wireguard {

class Jitter {
 public:
  explicit Jitter(uint64_t seed) : state_(seed) {}

  // A linear congruential generator with the constants of Knuth's MMIX.
  uint32_t next() {
    state_ = state_ * 6364136223846793005ULL + 1442695040888963407ULL;
    return static_cast<uint32_t>(state_ >> 32);
  }
  // Returns between 75% and 125% of `duration`.
  Duration around(Duration duration) { return duration * (750 + next() % 501) / 1000; }

 private:
  uint64_t state_;
};

}  // namespace panal::wireguard
