#include "manager/raft_timing.h"

#include <doctest/doctest.h>

namespace panal {

static void record(RaftTiming& timing, raft::Id id, Duration round_trip, int count, MonoTime now = {}) {
  for (int i = 0; i < count; ++i) timing.record_round_trip(id, round_trip, now);
}

TEST_CASE("the election timeout is at least 20 round trips to the most distant manager") {
  RaftTiming timing;
  record(timing, 1, 1ms, 20);
  CHECK(timing.timeouts() == RaftTimeouts{});
  record(timing, 2, 150ms, 20);
  CHECK(timing.timeouts() == RaftTimeouts{3150, 180});
  record(timing, 2, 4s, 20);
  CHECK(timing.timeouts().election_ms == 10'000);
}

TEST_CASE("a stall does not lengthen the Raft timeouts") {
  RaftTiming timing;
  record(timing, 1, 3s, 4);
  CHECK(timing.timeouts() == RaftTimeouts{});
  record(timing, 1, 1ms, 1);
  record(timing, 1, 3s, 10);
  CHECK(timing.timeouts() == RaftTimeouts{});
}

TEST_CASE("the Raft timeouts shrink after a distant manager has gone") {
  RaftTiming timing;
  record(timing, 2, 150ms, 20);
  record(timing, 1, 1ms, 1, MonoTime(2min));
  CHECK(timing.timeouts() == RaftTimeouts{});
}

}  // namespace panal
