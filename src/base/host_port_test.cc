#include "base/host_port.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("parse_host_port accepts names and both IP families, with an optional port") {
  const auto normalize = [](std::string_view text) {
    const auto address = parse_host_port(text, 2377);
    return address ? address->text() : "none";
  };
  CHECK(normalize("node1") == "node1:2377");
  CHECK(normalize("node1:5000") == "node1:5000");
  CHECK(normalize("tcp://192.0.2.1:5000") == "192.0.2.1:5000");
  CHECK(normalize("2001:db8::1") == "[2001:db8::1]:2377");
  CHECK(normalize("[2001:db8::1]") == "[2001:db8::1]:2377");
  CHECK(normalize("[2001:db8::1]:5000") == "[2001:db8::1]:5000");
  for (const char* invalid : {"node1:", "node1:0", "node1:65536", "node1:http", "[2001:db8::1", "[::1]5000"})
    CHECK(normalize(invalid) == "none");
}

TEST_CASE("the unspecified address is distinguished from other addresses") {
  CHECK(is_unspecified_ip("0.0.0.0"));
  CHECK(is_unspecified_ip("::"));
  CHECK(is_unspecified_ip("0:0::0"));
  CHECK(!is_unspecified_ip("192.0.2.1"));
  CHECK(!is_unspecified_ip("eth0"));
  CHECK(is_ip("2001:db8::1"));
  CHECK(!is_ip("10.77.0"));
  CHECK(!is_ip(std::string("::\0x", 4)));
}

}  // namespace panal
