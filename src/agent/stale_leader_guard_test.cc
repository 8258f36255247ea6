#include "agent/stale_leader_guard.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("a new leader's assignments apply at once") {
  StaleLeaderGuard guard;
  CHECK(guard.accept(40, 0s));
  CHECK(guard.accept(40, 0s));
  CHECK(guard.accept(41, 0s));
}

TEST_CASE("a deposed leader's assignments are held back in each of its sessions") {
  StaleLeaderGuard guard;
  REQUIRE(guard.accept(40, 1h));
  CHECK_FALSE(guard.accept(30, 0s));
  CHECK_FALSE(guard.accept(39, 2s));
  CHECK_FALSE(guard.accept(39, 0s));
  CHECK(guard.accept(40, 0s));
}

TEST_CASE("a restored swarm's assignments are held back only in its first session") {
  StaleLeaderGuard guard;
  REQUIRE(guard.accept(40, 0s));
  CHECK_FALSE(guard.accept(10, 0s));
  CHECK(guard.accept(10, StaleLeaderGuard::kHoldTime));
  CHECK(guard.accept(11, 0s));
}

}  // namespace panal
