// Derives the Raft timeouts from the round-trip times between the managers, so that managers that are far
// apart do not start needless elections. It does no I/O.
#pragma once
#include <deque>
#include <map>

#include "base/time.h"
#include "raft/core.h"

namespace panal {

// The Raft election timeout and heartbeat interval on a local network.
constexpr uint32_t kElectionMs = 700;
constexpr uint32_t kHeartbeatMs = 40;

struct RaftTimeouts {
  uint32_t election_ms = kElectionMs, heartbeat_ms = kHeartbeatMs;
  bool operator==(const RaftTimeouts&) const = default;
};

class RaftTiming {
 public:
  // Records how long a small call to a member took.
  void record_round_trip(raft::Id id, Duration duration, MonoTime now);
  // The election timeout is at least 20 round trips to the most distant member, up to ten seconds.
  RaftTimeouts timeouts() const { return timeouts_; }

 private:
  struct Samples {
    std::deque<Duration> recent;
    MonoTime last_recorded;
  };
  std::map<raft::Id, Samples> samples_;
  RaftTimeouts timeouts_;
};

}  // namespace panal
