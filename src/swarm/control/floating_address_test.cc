#include "swarm/control/floating_address.h"

#include <doctest/doctest.h>

#include "swarm/spec/address_candidates.h"

namespace panal::control {

TEST_CASE("a floating address gets its subnet and a router ID that is free on the LAN") {
  Store store;
  store.nodes["a"].meta.id = "a";
  const auto complete = [&store](const std::string& text, const std::vector<uint32_t>& used) {
    return complete_floating_address(store, parse_floating_address(store, text).value(),
                                     {{"a", {"192.168.6.0/23", "", used, true}}});
  };
  CHECK(complete("192.168.7.240", {}).value() == FloatingAddress{"192.168.7.240", "192.168.6.0/23", 240});
  CHECK(complete("192.168.7.254/23", {254, 255, 1}).value().router_id == 2);
  for (const char* text : {"192.168.6.0", "192.168.7.255", "192.168.8.1"}) CHECK(!complete(text, {}));
  for (const char* text : {"", "eth0", "fd00::1", "192.168.7.1/33"})
    CHECK(!parse_floating_address(store, text));

  store.cluster.floating_address = complete("192.168.7.240", {}).value();
  store.cluster.restore_holds[kRehearsalHold];
  CHECK(!parse_floating_address(store, "192.168.7.241"));
}

TEST_CASE("only a node that stays on the subnet and serves may hold the floating address") {
  Node node;
  node.address = "192.168.7.2";
  const auto may_hold = [&node](Labels labels) {
    node.spec.labels = std::move(labels);
    return may_hold_address(node, {"192.168.7.240", "192.168.7.0/24", 240});
  };
  CHECK(may_hold({}));
  CHECK(!may_hold({{"panal.roaming", "yes"}}));
  CHECK(!may_hold({{"panal.publish", "no"}}));
  CHECK(!may_hold({{kFloatingAddressLabel, "no"}}));
  node.description.has_battery = true;
  CHECK(!may_hold({}));
  CHECK(may_hold({{kFloatingAddressLabel, "yes"}}));
  CHECK(!check_floating_address_label(node, {{kFloatingAddressLabel, "false"}}));
}

}  // namespace panal::control
