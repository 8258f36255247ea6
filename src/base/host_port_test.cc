#include "base/host_port.h"

#undef CHECK
#include <doctest/doctest.h>

namespace panal {

TEST_CASE("an address may be written with and without its port, in every family") {
  const auto read = [](std::string_view text) {
    const auto found = parse_host_port(text, 2377);
    return found ? found->text() : "none";
  };
  CHECK(read("node1") == "node1:2377");
  CHECK(read("node1:5000") == "node1:5000");
  CHECK(read("tcp://192.0.2.1:5000") == "192.0.2.1:5000");
  CHECK(read("2001:db8::1") == "[2001:db8::1]:2377");
  CHECK(read("[2001:db8::1]") == "[2001:db8::1]:2377");
  CHECK(read("[2001:db8::1]:5000") == "[2001:db8::1]:5000");
  for (const char* wrong : {"node1:", "node1:0", "node1:65536", "node1:http", "[2001:db8::1", "[::1]5000"})
    CHECK(read(wrong) == "none");
}

TEST_CASE("an address that stands for all of them is told from one address") {
  CHECK(is_any_ip("0.0.0.0"));
  CHECK(is_any_ip("::"));
  CHECK(is_any_ip("0:0::0"));
  CHECK(!is_any_ip("192.0.2.1"));
  CHECK(!is_any_ip("eth0"));
  CHECK(is_ip("2001:db8::1"));
  CHECK(!is_ip("10.77.0"));
  CHECK(!is_ip(std::string("::\0x", 4)));
}

}  // namespace panal
