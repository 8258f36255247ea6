#include "network/parent_options.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("macvlan and ipvlan options have the same meaning as in Docker") {
  const auto defaults = parse_parent_options("macvlan", {});
  CHECK((defaults->parent.empty() && defaults->mode == "bridge" && defaults->mtu == 0 &&
         !defaults->is_routed()));
  const auto macvlan = parse_parent_options("macvlan", {{"parent", "eth0.50"},
                                                        {"macvlan_mode", "passthru"},
                                                        {"com.docker.network.driver.mtu", "1400"},
                                                        {"com.example.label", "ignored"}});
  REQUIRE(macvlan.has_value());
  CHECK((macvlan->parent == "eth0.50" && macvlan->mode == "passthru" && macvlan->mtu == 1400));
  const auto l2 = parse_parent_options("ipvlan", {{"ipvlan_mode", ""}});
  CHECK((l2->mode == "l2" && l2->flag == "bridge" && !l2->is_routed()));
  const auto l3 = parse_parent_options("ipvlan", {{"ipvlan_mode", "l3s"}, {"ipvlan_flag", "vepa"}});
  CHECK((l3->mode == "l3s" && l3->flag == "vepa" && l3->is_routed()));
}

TEST_CASE("invalid macvlan and ipvlan options are rejected") {
  const auto error_of = [](const char* driver, const char* key, const char* value) {
    const auto read = parse_parent_options(driver, {{key, value}});
    return read ? std::string("accepted") : read.error().message;
  };
  CHECK(error_of("macvlan", "macvlan_mode", "l2") ==
        "requested macvlan mode 'l2' is not valid, 'bridge' mode is the macvlan driver default");
  CHECK(error_of("ipvlan", "ipvlan_mode", "bridge") ==
        "requested ipvlan mode 'bridge' is not valid, 'l2' mode is the ipvlan driver default");
  CHECK(error_of("ipvlan", "parent", "lo") == "loopback interface is not a valid ipvlan parent link");
  CHECK(error_of("macvlan", "parent", "../eth0").contains("not a valid interface name"));
  CHECK(error_of("macvlan", "ipvlan_mode", "l2").contains("ipvlan_mode is not supported by macvlan"));
  CHECK(error_of("macvlan", "com.docker.network.bridge.name", "b").contains("not supported"));
}

TEST_CASE("a VLAN name consists of the parent interface and the VLAN ID") {
  const auto vlan = parse_vlan_name("eth0.50");
  CHECK((vlan->parent == "eth0" && vlan->id == 50));
  for (const char* invalid : {"eth0", "eth0.", "eth0.x", "eth0.0", "eth0.4095", ".5", "a.b.5", "eth0.-1"}) {
    CAPTURE(invalid);
    CHECK_FALSE(parse_vlan_name(invalid).has_value());
  }
}

}  // namespace panal
