#include "network/overlay_options.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("overlay options are parsed and validated") {
  CHECK(parse_overlay_options({})->mtu == 1450);
  CHECK(parse_overlay_options({{"com.docker.network.driver.mtu", "9000"}, {"mine", "x"}})->mtu == 8950);
  CHECK(parse_overlay_options({{"com.docker.network.driver.mtu", "0"}})->mtu == 1450);
  for (const char* invalid : {"", "many", "-1", "100", "70000"})
    CHECK(parse_overlay_options({{"com.docker.network.driver.mtu", invalid}}).error().code == Code::kInvalid);
  CHECK(parse_overlay_options({{"com.docker.network.driver.overlay.vxlanid_list", ""}}).error().code ==
        Code::kUnsupported);
  for (const char* value : {"", "true"}) {
    CHECK(parse_overlay_options({{"encrypted", value}})->encrypted);
    CHECK(parse_overlay_options({{"encrypted", value}})->mtu == 1412);
  }
  CHECK(!parse_overlay_options({{"encrypted", "false"}})->encrypted);
  CHECK(parse_overlay_options({{"encrypted", "perhaps"}}).error().code == Code::kInvalid);
}

}  // namespace panal
