#include "manager/ack_tracker.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("a task is out of the tables when each node that they concern has said so") {
  Confirmed confirmed;
  CHECK(confirmed.reaches(5));
  confirmed.concern("a", 5);
  confirmed.concern("b", 7);
  CHECK(confirmed.reaches(4));
  CHECK_FALSE(confirmed.reaches(5));
  confirmed.confirm("a", 6);
  CHECK(confirmed.reaches(6));
  CHECK_FALSE(confirmed.reaches(7));
  confirmed.confirm("b", 7);
  CHECK(confirmed.reaches(100));
}

TEST_CASE("a node that confirms older tables is still behind with the newer ones") {
  Confirmed confirmed;
  confirmed.concern("a", 5);
  confirmed.concern("a", 9);
  confirmed.confirm("a", 4);
  CHECK_FALSE(confirmed.reaches(5));
  confirmed.confirm("a", 6);
  CHECK(confirmed.reaches(6));
  CHECK_FALSE(confirmed.reaches(9));
}

TEST_CASE("a node that is away keeps tasks from stopping until it is back or given up") {
  Confirmed confirmed;
  confirmed.lose("a", 7);
  CHECK_FALSE(confirmed.reaches(1));
  SUBCASE("back") {
    confirmed.concern("a", 8);
    CHECK_FALSE(confirmed.reaches(1));
    confirmed.confirm("a", 8);
  }
  SUBCASE("given up") { confirmed.forget("a"); }
  CHECK(confirmed.reaches(100));
}

TEST_CASE("a node that is back first confirms the tables it had before, and still lacks the newer ones") {
  Confirmed confirmed;
  confirmed.lose("a", 7);
  confirmed.confirm("a", 4);
  CHECK(confirmed.reaches(4));
  CHECK_FALSE(confirmed.reaches(5));
  CHECK_FALSE(confirmed.reaches(7));
  confirmed.confirm("a", 7);
  CHECK(confirmed.reaches(7));
}

TEST_CASE("an older write that a node is told of later keeps tasks from stopping, too") {
  Confirmed confirmed;
  confirmed.concern("a", 9);
  confirmed.concern("a", 5);
  CHECK(confirmed.reaches(4));
  CHECK_FALSE(confirmed.reaches(5));
  confirmed.confirm("a", 9);
  CHECK(confirmed.reaches(9));
}

}  // namespace panal
