#include "sys/netlink/message.h"

#include <doctest/doctest.h>

namespace panal::netlink {

TEST_CASE("a netlink address has the given prefix length, or the full length of its family") {
  CHECK(parse_address("10.0.0.1").value().prefix == 32);
  CHECK(parse_address("fd00::1").value().prefix == 128);
  CHECK(parse_address("0.0.0.0/0").value().prefix == 0);
  CHECK(parse_address("10.0.0.1/32").value().prefix == 32);
  CHECK(parse_address("fd00::/64").value().prefix == 64);
}

TEST_CASE("a netlink address with an invalid prefix length is rejected") {
  for (const std::string text : {"10.0.0.1/", "10.0.0.1/x", "10.0.0.1/-1", "10.0.0.1/33", "fd00::/129"})
    CHECK_MESSAGE(!parse_address(text), text);
}

}  // namespace panal::netlink
