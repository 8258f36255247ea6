#include "network/bridge_options.h"

#include <doctest/doctest.h>

namespace panal {

static const std::string kBridge = "com.docker.network.bridge.";

TEST_CASE("bridge options have the same meaning as in Docker") {
  const auto defaults = parse_bridge_options({});
  CHECK((defaults->icc && defaults->masquerade && defaults->mtu == 1500 &&
         defaults->interface_prefix == "eth" && defaults->mode4 == GatewayMode::kNat));
  const auto options = parse_bridge_options({{kBridge + "enable_icc", "False"},
                                             {kBridge + "enable_ip_masquerade", "0"},
                                             {kBridge + "host_binding_ipv4", "127.0.0.1"},
                                             {kBridge + "name", "br-own"},
                                             {kBridge + "gateway_mode_ipv4", "routed"},
                                             {kBridge + "gateway_mode_ipv6", "nat"},
                                             {"com.docker.network.driver.mtu", "1400"},
                                             {"com.docker.network.container_iface_prefix", "lan"}});
  REQUIRE(options.has_value());
  CHECK((!options->icc && !options->masquerade && options->host_binding == "127.0.0.1" &&
         options->name == "br-own" && options->is_routed(false) && !options->is_routed(true) &&
         options->mtu == 1400 && options->interface_prefix == "lan"));
}

TEST_CASE("bridge options accept the other values that Docker accepts") {
  const auto options = parse_bridge_options({{kBridge + "trusted_host_interfaces", "eth0::wg0:"},
                                             {kBridge + "host_binding_ipv4", "0::0"},
                                             {"com.docker.network.container_iface_prefix", ""},
                                             {"com.docker.network.advertise_addr_nmsgs", "0"},
                                             {"com.docker.network.advertise_addr_ms", "2000"}});
  REQUIRE(options.has_value());
  CHECK(options->trusted_interfaces == std::vector<std::string>{"eth0", "wg0"});
  CHECK(options->host_binding == "::");
  CHECK(options->interface_prefix == "eth");
}

TEST_CASE("invalid and unsupported bridge options are rejected") {
  for (const auto& [key, value] :
       std::map<std::string, std::string>{{kBridge + "enable_icc", "maybe"},
                                          {"com.docker.network.driver.mtu", "big"},
                                          {kBridge + "host_binding_ipv4", "::g"},
                                          {kBridge + "trusted_host_interfaces", "eth0:wg+"},
                                          {"com.docker.network.advertise_addr_nmsgs", "4"},
                                          {"com.docker.network.advertise_addr_ms", "99"},
                                          {kBridge + "name", "a/b"},
                                          {kBridge + "gateway_mode_ipv4", "magic"},
                                          {"com.docker.network.container_iface_prefix", "much-too-long"}}) {
    CAPTURE(key);
    CHECK(parse_bridge_options({{key, value}}).error().code == Code::kInvalid);
  }
  CHECK(parse_bridge_options({{kBridge + "nosuch", "eth0"}}).error().code == Code::kUnsupported);
  const auto modes = parse_bridge_options(
      {{kBridge + "gateway_mode_ipv4", "isolated"}, {kBridge + "gateway_mode_ipv6", "nat-unprotected"}});
  CHECK((modes->mode4 == GatewayMode::kIsolated && modes->mode6 == GatewayMode::kUnprotected));
}

}  // namespace panal
