#include "manager/ack_tracker.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("a task is out of the tables when each node that they concern has said so") {
  AckTracker acks;
  CHECK(acks.all_acknowledged(5));
  acks.expect("a", 5);
  acks.expect("b", 7);
  CHECK(acks.all_acknowledged(4));
  CHECK_FALSE(acks.all_acknowledged(5));
  acks.acknowledge("a", 6);
  CHECK(acks.all_acknowledged(6));
  CHECK_FALSE(acks.all_acknowledged(7));
  acks.acknowledge("b", 7);
  CHECK(acks.all_acknowledged(100));
}

TEST_CASE("a node that confirms older tables is still behind with the newer ones") {
  AckTracker acks;
  acks.expect("a", 5);
  acks.expect("a", 9);
  acks.acknowledge("a", 4);
  CHECK_FALSE(acks.all_acknowledged(5));
  acks.acknowledge("a", 6);
  CHECK(acks.all_acknowledged(6));
  CHECK_FALSE(acks.all_acknowledged(9));
}

TEST_CASE("a node that is away keeps tasks from stopping until it is back or given up") {
  AckTracker acks;
  acks.mark_stale("a", 7);
  CHECK_FALSE(acks.all_acknowledged(1));
  SUBCASE("back") {
    acks.expect("a", 8);
    CHECK_FALSE(acks.all_acknowledged(1));
    acks.acknowledge("a", 8);
  }
  SUBCASE("given up") { acks.remove("a"); }
  CHECK(acks.all_acknowledged(100));
}

TEST_CASE("a node that is back first confirms the tables it had before, and still lacks the newer ones") {
  AckTracker acks;
  acks.mark_stale("a", 7);
  acks.acknowledge("a", 4);
  CHECK(acks.all_acknowledged(4));
  CHECK_FALSE(acks.all_acknowledged(5));
  CHECK_FALSE(acks.all_acknowledged(7));
  acks.acknowledge("a", 7);
  CHECK(acks.all_acknowledged(7));
}

TEST_CASE("an older write that a node is told of later keeps tasks from stopping, too") {
  AckTracker acks;
  acks.expect("a", 9);
  acks.expect("a", 5);
  CHECK(acks.all_acknowledged(4));
  CHECK_FALSE(acks.all_acknowledged(5));
  acks.acknowledge("a", 9);
  CHECK(acks.all_acknowledged(9));
}

}  // namespace panal
