#include "agent/floating_address/keepalived_config.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("keepalived: the label fits a long interface name, and no value adds a directive") {
  const FloatingAddress floating{"192.168.7.240", "192.168.7.0/24", 240};
  CHECK(keepalived_config(floating, {"enx001122334455", "192.168.7.2", 24})
            .value()
            .contains("192.168.7.240/32 dev enx001122334455 label enx001122:panal\n"));
  CHECK(!keepalived_config(floating, {"eth#0", "192.168.7.2", 24}));
  CHECK(!keepalived_config({"192.168.7.240\n}", "", 1}, {"eth0", "192.168.7.2", 24}));
}

TEST_CASE("keepalived: a holder outranks the others for as long as it can serve") {
  CHECK(vrrp_priority({8, true, true}) > vrrp_priority({1, false, true}));
  CHECK(vrrp_priority({1, true, false}) < vrrp_priority({8, false, true}));
  CHECK(vrrp_priority({8, true, false}) > vrrp_priority({1, false, false}));
  CHECK(vrrp_priority({8, false, false}) > 0);
  CHECK(vrrp_priority({8, false, true, 1}) > vrrp_priority({1, true, true}));
  CHECK(vrrp_priority({8, true, true, 1}) > vrrp_priority({1, false, true, 1}));
  CHECK(vrrp_priority({8, false, true, 2}) > vrrp_priority({1, true, true, 1}));
  CHECK(vrrp_priority({1, true, true, 500}) < 254);
}

TEST_CASE("keepalived: a wrong advertised priority is a fault only while it lasts") {
  PriorityCheck check;
  for (const int advertised : {114, 114, 234, 1, 1}) {
    check.observe(233, advertised);
    CHECK(check.has_mismatch() == (advertised != 234));
    CHECK(check.fault().empty());
  }
  check.observe(233, 1);
  CHECK(check.fault() == "keepalived advertises the priority 1 instead of 234");
  check.observe(233, 234);
  CHECK(check.fault().empty());
}

}  // namespace panal
