#include "network/paired_ipv6.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("the IPv6 addresses of an overlay network are derived from the IPv4 addresses") {
  const auto pools = [](const char* ipv6) { return std::vector<IpamPool>{{"10.0.9.0/24"}, {ipv6}}; };
  CHECK(paired_ipv6_address(pools("fd00:9::/64"), "10.0.9.7") == "fd00:9::a00:907");
  CHECK(paired_ipv6_address(pools("fd00:9::/120"), "10.0.9.7") == "fd00:9::7");
  CHECK(paired_ipv6_address({{"10.0.9.0/24"}}, "10.0.9.7").empty());
  CHECK(paired_ipv6_address(pools("fd00:9::/64"), "10.1.9.7").empty());
  CHECK(paired_ipv6_address(pools("fd00:9::/64"), "").empty());
  CHECK(validate_paired_ipv6(pools("fd00:9::/64")));
  CHECK(validate_paired_ipv6(pools("fd00:9::/120")));
  CHECK(!validate_paired_ipv6(pools("fd00:9::/121")));
  CHECK(validate_paired_ipv6({{"10.0.9.0/24"}, {"10.0.10.0/24"}, {"fd00::/96"}}));
  CHECK(!validate_paired_ipv6({{"10.0.9.0/24"}, {"10.0.10.0/24"}, {"fd00::/112"}}));
}

}  // namespace panal
