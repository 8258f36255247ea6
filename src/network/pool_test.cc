#include "network/pool.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("the range, gateway and auxiliary addresses of a pool must be inside its subnet") {
  const auto error_of = [](const IpamPool& pool) {
    const auto checked = validate_pool(pool);
    return checked ? std::string() : checked.error().message;
  };
  const std::map<std::string, std::string> printer = {{"printer", "10.1.0.9"}};
  CHECK(error_of({"10.1.0.0/24", "10.1.0.254", "10.1.0.64/26", printer}).empty());
  CHECK(error_of({"fd00:1::/64", "fd00:1::1", "fd00:1::/80", {}}).empty());
  CHECK(error_of({"10.1.0.0", "", "", {}}).contains("invalid CIDR block notation"));
  CHECK(error_of({"10.1.0.1/24", "", "", {}}).contains("it should be 10.1.0.0/24"));
  CHECK(error_of({"10.1.0.0/24", "10.2.0.1", "", {}}).contains("no matching subnet for gateway 10.2.0.1"));
  CHECK(error_of({"10.1.0.0/24", "10.1.0.9", "", printer}).contains("Address already in use"));
  CHECK(error_of({"10.1.0.0/24", "", "10.1.0.0/16", {}}).contains("invalid ip-range 10.1.0.0/16"));
  CHECK(error_of({"10.2.0.0/24", "", "", printer}).contains("invalid auxiliary address 10.1.0.9"));
}

TEST_CASE("the default gateway is the first free address") {
  CHECK(format_ip(*default_gateway({"10.1.0.0/24", "", "", {}})) == "10.1.0.1");
  CHECK(format_ip(*default_gateway({"10.1.0.0/24", "", "", {{"a", "10.1.0.1"}, {"b", "10.1.0.2"}}})) ==
        "10.1.0.3");
  CHECK_FALSE(default_gateway({"10.1.0.0/32", "", "", {{"a", "10.1.0.0"}}}).has_value());
}

TEST_CASE("a network on an existing bridge adopts the bridge's addresses") {
  const std::vector<std::string> assigned = {"192.168.1.10/24", "10.9.0.1/16", "fd00:9::5/64"};
  const auto adopt = [&](std::vector<IpamPool> pools, bool ipv6) {
    adopt_bridge_addresses(pools, assigned, ipv6);
    return pools.empty() ? "none" : pools.back().subnet + " " + pools.back().gateway;
  };
  CHECK(adopt({}, false) == "192.168.1.0/24 192.168.1.10");
  CHECK(adopt({}, true) == "fd00:9::/64 fd00:9::5");
  CHECK(adopt({{"10.9.0.0/16", "", "", {}}}, false) == "10.9.0.0/16 10.9.0.1");
  CHECK(adopt({{"192.168.1.0/24", "192.168.1.1", "", {}}}, false) == "192.168.1.0/24 192.168.1.1");
  CHECK(adopt({{"10.7.0.0/24", "", "", {}}}, false) == "10.7.0.0/24 ");
  std::vector<IpamPool> none;
  adopt_bridge_addresses(none, {}, false);
  CHECK(none.empty());
}

}  // namespace panal
