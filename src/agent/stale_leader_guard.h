// Keeps a deposed leader from undoing the work of its successor. A leader that wakes from sleep accepts
// sessions until it notices the election, and its assignments would stop every task created since.
//
// The guard holds back assignments that are older than those the node has. It cannot reject them, because a
// swarm that was restored from a backup or forced onto one manager also returns to an earlier index. A
// deposed leader soon ends its sessions, so the assignments are accepted if their session lasts.
#pragma once
#include <cstdint>

#include "base/time.h"

namespace panal {

class StaleLeaderGuard {
 public:
  // A leader without a quorum steps down within two election timeouts, which is 1.4 seconds on a LAN.
  static constexpr Duration kHoldTime = 5s;

  // Returns whether the node may apply the assignments with this Raft index, and records the index if so.
  bool accept(uint64_t index, Duration session_age) {
    if (index < accepted_index_ && session_age < kHoldTime) return false;
    accepted_index_ = index;
    return true;
  }

 private:
  uint64_t accepted_index_ = 0;
};

}  // namespace panal
