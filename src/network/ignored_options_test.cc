#include "network/ignored_options.h"

namespace panal {
namespace {

const std::string kPrefix = "com.docker.network.";

bool is_ignored(const std::string& driver, const std::string& key, const std::string& value) {
  return effective_network_options(driver, {{key, value}}).empty();
}

TEST_CASE("a harmless network option is ignored where the driver lacks it") {
  CHECK(is_ignored("bridge", kPrefix + "bridge.mtu", "1400"));
  CHECK(is_ignored("bridge", kPrefix + "bridge.enable_ipv6", "true"));
  CHECK(is_ignored("overlay", kPrefix + "bridge.name", "br-mail"));
  CHECK(is_ignored("macvlan", kPrefix + "bridge.enable_icc", "true"));
  CHECK(is_ignored("ipvlan", "macvlan_mode", "bridge"));
  CHECK(effective_endpoint_options({{kPrefix + "driver.mtu", "1400"}}).empty());
}

TEST_CASE("a network ignores the options of an endpoint") {
  for (const char* driver : {"bridge", "overlay", "macvlan", "ipvlan"}) {
    CHECK(is_ignored(driver, kPrefix + "endpoint.ifname", "eth1"));
    CHECK(is_ignored(driver, kPrefix + "endpoint.sysctls", "net.ipv4.conf.IFNAME.forwarding=1"));
  }
  CHECK(effective_endpoint_options({{kPrefix + "endpoint.ifname", "eth1"}}).size() == 1);
}

TEST_CASE("a network option that the driver has is never ignored, even with an invalid value") {
  CHECK_FALSE(is_ignored("bridge", kPrefix + "bridge.name", "br-mail"));
  CHECK_FALSE(is_ignored("overlay", kPrefix + "driver.mtu", "many"));
  CHECK_FALSE(is_ignored("overlay", kPrefix + "driver.overlay.vxlanid_list", "4200"));  // Docker applies it.
  CHECK_FALSE(is_ignored("macvlan", "macvlan_mode", "bridge"));
}

TEST_CASE("a network option that may restrict traffic is never ignored") {
  CHECK_FALSE(is_ignored("overlay", kPrefix + "bridge.enable_icc", "false"));
  CHECK_FALSE(is_ignored("overlay", kPrefix + "bridge.host_binding_ipv4", "127.0.0.1"));
  CHECK_FALSE(is_ignored("overlay", kPrefix + "driver.encrypted", "true"));
  CHECK_FALSE(is_ignored("ipvlan", "macvlan_mode", "private"));
  CHECK_FALSE(is_ignored("bridge", kPrefix + "bridge.enable_iccc", "false"));
}

}  // namespace
}  // namespace panal
