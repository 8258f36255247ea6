#include "sys/volumes/pool_size.h"

#include <doctest/doctest.h>

namespace panal {

static constexpr int64_t kPoolMiB = 1 << 20, kPoolGiB = 1 << 30;

TEST_CASE("pool size: a new image leaves the data root its reserve") {
  CHECK(initial_pool_size(100 * kPoolGiB) == kInitialPoolBytes);
  CHECK(initial_pool_size(600 * kPoolMiB) == 320 * kPoolMiB);
  CHECK(initial_pool_size(500 * kPoolMiB) == 0);
}

TEST_CASE("pool size: one resize is enough, and it never takes the reserve") {
  for (const int64_t used : {int64_t{0}, kPoolGiB, 10 * kPoolGiB, 1000 * kPoolGiB})
    for (const int64_t host_free : {int64_t{0}, 400 * kPoolMiB, 100 * kPoolGiB})
      for (int64_t free = 0; free < 20 * kPoolGiB; free += 333 * kPoolMiB) {
        const int64_t change = plan_pool_resize({used, free, host_free}, 0);
        CHECK(change % kPoolStepBytes == 0);
        CHECK((change <= 0 || host_free - change >= kHostReserveBytes));
        CHECK((change >= 0 || free + change >= kMinHeadroomBytes));
        CHECK(plan_pool_resize({used, free + change, host_free - change}, 0) == 0);
      }
  CHECK(plan_pool_resize({0, kPoolGiB, 100 * kPoolGiB}, 5 * kPoolGiB) == 5 * kPoolGiB);
}

}  // namespace panal
