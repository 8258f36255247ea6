#include "base/backoff.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("backoff: the delay doubles up to the limit, and a reset starts again") {
  Backoff backoff(1s, 5s);
  for (const Duration expected : {1s, 2s, 4s, 5s, 5s}) CHECK(backoff.next_delay() == expected);
  backoff.reset();
  CHECK(backoff.next_delay() == 1s);
}

TEST_CASE("backoff: any number of failures gives the limit") {
  CHECK(backoff_delay(1ms, 24h, UINT64_MAX) == 24h);
}

}  // namespace panal
