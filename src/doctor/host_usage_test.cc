#include "doctor/host_usage.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("host usage: waits for I/O are idle, guests count once, and the page cache is free") {
  const char* meminfo = "MemTotal:  4000 kB\nMemFree:  100 kB\nMemAvailable:  3000 kB\n";
  const auto earlier = parse_host_sample("cpu  100 0 0 100 0 0 0 0 0 0\ncpu0 1 1 1 1 1 1 1 1\n", meminfo);
  const auto later = parse_host_sample("cpu  120 0 5 150 25 0 0 0 20 0\n", meminfo);
  REQUIRE((earlier && later));
  const auto usage = host_usage_between(*earlier, *later);
  REQUIRE(usage.has_value());
  CHECK(usage->cpu_percent == doctest::Approx(25));
  CHECK(usage->memory_bytes == 4'096'000U);
  CHECK(usage->used_memory_bytes == 1'024'000U);

  CHECK(!host_usage_between(*later, *earlier).has_value());
  CHECK(!host_usage_between(*later, *later).has_value());
  CHECK(!parse_host_sample("", meminfo).has_value());
  CHECK(!parse_host_sample("cpu  1 1 1 1 1 1 1 1\n", "MemTotal: 4000 kB\n").has_value());
}

TEST_CASE("host usage: the cache of ZFS is free, down to its minimum") {
  const auto used = [](const std::string& size) {
    const std::string arcstats =
        "name  type data\nc_min   4    102400\nsize    4    " + size + "\ndata_size  4  7\n";
    return parse_host_sample("cpu  1 1 1 1 1 1 1 1\n", "MemTotal: 4000 kB\nMemAvailable: 1000 kB\n", arcstats)
               ->used_memory_bytes /
           1024;
  };
  CHECK(used("2150400") == 1000U);
  CHECK(used("1024") == 3000U);
  CHECK(used("9000000") == 0U);
}

}  // namespace panal
