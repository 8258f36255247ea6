#include "sys/network/nat_and_filter_elements.h"

#include <doctest/doctest.h>

namespace panal {

static std::multiset<std::string> sets_of(const EngineElements& elements) {
  std::multiset<std::string> out;
  for (const auto& [name, data] : elements) out.insert(name.first);
  return out;
}

TEST_CASE("engine elements: a port goes into the map for its address, unless it is relayed") {
  const auto elements = [](const char* host_ip, const char* container_ip, bool routed = false) {
    PublishedPort port;
    port.protocol = "tcp";
    port.host_ip = host_ip;
    port.container_ip = container_ip;
    port.routed = routed;
    return sets_of(port_elements({port}));
  };
  using Sets = std::multiset<std::string>;
  CHECK(elements("0.0.0.0", "172.17.0.2") == Sets{"direct4", "pub_any4"});
  CHECK(elements("127.0.0.2", "172.17.0.2") == Sets{"pub_ip4"});
  CHECK(elements("::1", "fd00::2") == Sets{"pub_ip6"});
  CHECK(elements("192.0.2.1", "172.17.0.2") == Sets{"direct4", "pub_ip4"});
  CHECK(elements("::", "fd00::2") == Sets{"direct6", "pub_any6"});
  CHECK(elements("::", "fd00::2", true) == Sets{"open6"});
  CHECK(elements("::", "172.17.0.2") == Sets{"direct4"});
}

TEST_CASE("engine elements: the removal of a bridge covers the elements of any options") {
  const EngineElements possible = possible_bridge_elements("br0");
  const EngineElements actual =
      bridge_elements({.name = "br0", .internal = true, .masquerade6 = false, .snat4 = "192.0.2.1"});
  CHECK(actual.size() == 4);
  for (const auto& [name, data] : actual) CHECK(possible.contains(name));
}

TEST_CASE("engine elements: invalid VXLAN peers are skipped") {
  CHECK(sets_of(vxlan_elements({4789, {"192.0.2.1", "2001:db8::1", "node1"}})) ==
        std::multiset<std::string>{"nodes4", "nodes6", "vxlan_port"});
}

}  // namespace panal
