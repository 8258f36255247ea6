#include "node/addresses.h"

#include <doctest/doctest.h>

namespace panal {

static const HostAddresses kHost = {{"eth0", "192.0.2.1"},
                                    {"eth0", "2001:db8::1"},
                                    {"docker0", "172.17.0.1"},
                                    {"br-1234", "172.18.0.1"},
                                    {"own", "172.19.0.1"}};

static std::string text_of(const Result<HostPort>& result) {
  return result ? result->text() : result.error().message;
}

TEST_CASE("the default advertise address ignores the bridges of container engines") {
  CHECK(text_of(advertised_address(kHost, "", 2377, {"own"})) == "192.0.2.1:2377");
  CHECK(text_of(advertised_address(kHost, "", 2377, {})) ==
        "could not choose an IP address to advertise since this system has multiple addresses on different "
        "interfaces (192.0.2.1 on eth0 and 172.19.0.1 on own)");
  CHECK(text_of(advertised_address({{"eth0", "2001:db8::1"}}, "", 2377, {})) == "[2001:db8::1]:2377");
  CHECK(text_of(advertised_address({}, "", 2377, {})) == "could not find the system's IP address");
}

TEST_CASE("the advertise address is an address or an interface, with an optional port") {
  CHECK(text_of(advertised_address(kHost, "eth0", 5000, {})) == "192.0.2.1:5000");
  CHECK(text_of(advertised_address(kHost, "203.0.113.9:6000", 5000, {})) == "203.0.113.9:6000");
  CHECK(text_of(advertised_address(kHost, "2001:db8::7", 5000, {})) == "[2001:db8::7]:5000");
  for (const char* invalid : {"nope0", "0.0.0.0", "::", "10.77.0", "192.0.2.1:port"})
    CHECK(text_of(advertised_address(kHost, invalid, 2377, {})).starts_with("advertise address must be"));
  CHECK(text_of(advertised_address({{"a", "192.0.2.1"}, {"a", "192.0.2.2"}}, "a", 2377, {})) ==
        "interface a has more than one IPv4 address (192.0.2.1 and 192.0.2.2)");
}

TEST_CASE("the data path address is an address or an interface") {
  CHECK(data_path_address(kHost, "").value() == "");
  CHECK(data_path_address(kHost, "eth0").value() == "192.0.2.1");
  CHECK(data_path_address(kHost, "198.51.100.7").value() == "198.51.100.7");
  for (const char* invalid : {"0.0.0.0", "eth9", "192.0.2.1:4789"})
    CHECK(data_path_address(kHost, invalid).error().message ==
          "data path address must be a non-zero IP address or network interface");
}

TEST_CASE("the listen address is an interface, an address or a wildcard") {
  CHECK(text_of(listen_address(kHost, "eth0:2400")) == "192.0.2.1:2400");
  CHECK(text_of(listen_address(kHost, "0.0.0.0")) == "0.0.0.0:2377");
  CHECK(text_of(listen_address(kHost, "[::]:2377")) == "[::]:2377");
  CHECK(text_of(listen_address(kHost, "node1:2377")).starts_with("listen address must be"));
}

}  // namespace panal
