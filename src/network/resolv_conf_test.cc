#include "network/resolv_conf.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("resolv.conf is parsed like the C library parses it") {
  const auto c = parse_resolv_conf(
      "# made by hand\nnameserver 192.0.2.53\nnameserver\t2001:db8::53 ; second\nsearch a.example\ndomain "
      "b.example\nsearch c.example d.example\noptions edns0 ndots:2\noptions rotate\nsortlist "
      "1\nnameserver\n");
  CHECK(c.servers == std::vector<std::string>{"192.0.2.53", "2001:db8::53"});
  CHECK(c.search == std::vector<std::string>{"c.example", "d.example"});
  CHECK(c.options == std::vector<std::string>{"edns0", "ndots:2", "rotate"});
  CHECK(parse_resolv_conf("") == ResolvConf{});
}

TEST_CASE("a container does not get DNS servers on the host's loopback") {
  CHECK(non_loopback_servers({"127.0.0.53", "192.0.2.1", "::1", "fe80::1%eth0"}) ==
        std::vector<std::string>{"192.0.2.1", "fe80::1%eth0"});
}

TEST_CASE("DNS options of the container override the daemon's, which override the host's") {
  const ResolvConf host{{"127.0.0.53", "192.0.2.1"}, {"host.example"}, {"edns0"}};
  CHECK(container_resolv_conf(host, {}, {}, ResolverMode::kDirect) ==
        "nameserver 192.0.2.1\nsearch host.example\noptions edns0\n");
  CHECK(container_resolv_conf(host, {}, {}, ResolverMode::kEmbedded) ==
        "nameserver 127.0.0.11\nsearch host.example\noptions edns0 ndots:0\n");
  CHECK(container_resolv_conf(host, {{"198.51.100.1"}, {}, {"rotate"}}, {}, ResolverMode::kDirect) ==
        "nameserver 198.51.100.1\nsearch host.example\noptions rotate\n");
  CHECK(container_resolv_conf(host, {{"198.51.100.1"}, {}, {}},
                              {{"198.51.100.2"}, {"own.example"}, {"ndots:3"}}, ResolverMode::kEmbedded) ==
        "nameserver 127.0.0.11\nsearch own.example\noptions ndots:3\n");
  CHECK(container_resolv_conf(host, {}, {{}, {"."}, {}}, ResolverMode::kDirect) ==
        "nameserver 192.0.2.1\noptions edns0\n");
  CHECK(container_resolv_conf({}, {}, {}, ResolverMode::kDirect).empty());
}

TEST_CASE("the engine forwards queries if the host's servers are all on loopback") {
  const ResolvConf local{{"127.0.0.1", "::1"}, {"host.example"}, {}},
      mixed{{"127.0.0.1", "192.0.2.1"}, {}, {}};
  CHECK(default_bridge_resolver_mode(local, {}, {}) == ResolverMode::kForwarder);
  CHECK(default_bridge_resolver_mode(local, {{"192.0.2.1"}, {}, {}}, {}) == ResolverMode::kDirect);
  CHECK(default_bridge_resolver_mode(local, {}, {{"127.0.0.1"}, {}, {}}) == ResolverMode::kDirect);
  CHECK(default_bridge_resolver_mode(mixed, {}, {}) == ResolverMode::kDirect);
  CHECK(default_bridge_resolver_mode({}, {}, {}) == ResolverMode::kDirect);
  CHECK(container_resolv_conf(local, {}, {}, ResolverMode::kForwarder) ==
        "nameserver 127.0.0.11\nsearch host.example\n");
  CHECK(container_resolv_conf(local, {}, {}, ResolverMode::kHostNetwork) ==
        "nameserver 127.0.0.1\nnameserver ::1\nsearch host.example\n");
}

}  // namespace panal
