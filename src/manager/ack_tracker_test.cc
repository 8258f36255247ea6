#include "manager/ack_tracker.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("a write is acknowledged when every affected node has acknowledged it") {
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

TEST_CASE("acknowledging an older index does not cover newer writes") {
  AckTracker acks;
  acks.expect("a", 5);
  acks.expect("a", 9);
  acks.acknowledge("a", 4);
  CHECK_FALSE(acks.all_acknowledged(5));
  acks.acknowledge("a", 6);
  CHECK(acks.all_acknowledged(6));
  CHECK_FALSE(acks.all_acknowledged(9));
}

TEST_CASE("a stale node blocks every index until it acknowledges or is removed") {
  AckTracker acks;
  acks.mark_stale("a", 7);
  CHECK_FALSE(acks.all_acknowledged(1));
  SUBCASE("acknowledges") {
    acks.expect("a", 8);
    CHECK_FALSE(acks.all_acknowledged(1));
    acks.acknowledge("a", 8);
  }
  SUBCASE("is removed") { acks.remove("a"); }
  CHECK(acks.all_acknowledged(100));
}

TEST_CASE("a stale node that acknowledges an old index still blocks newer writes") {
  AckTracker acks;
  acks.mark_stale("a", 7);
  acks.acknowledge("a", 4);
  CHECK(acks.all_acknowledged(4));
  CHECK_FALSE(acks.all_acknowledged(5));
  CHECK_FALSE(acks.all_acknowledged(7));
  acks.acknowledge("a", 7);
  CHECK(acks.all_acknowledged(7));
}

TEST_CASE("an older write that is expected later also needs an acknowledgement") {
  AckTracker acks;
  acks.expect("a", 9);
  acks.expect("a", 5);
  CHECK(acks.all_acknowledged(4));
  CHECK_FALSE(acks.all_acknowledged(5));
  acks.acknowledge("a", 9);
  CHECK(acks.all_acknowledged(9));
}

}  // namespace panal
