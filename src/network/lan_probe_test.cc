#include "network/lan_probe.h"

#include <doctest/doctest.h>

namespace panal {

TEST_CASE("LAN probe: neither another node's probe nor the host's second interface is a conflict") {
  LanProbe probe{0xc0a807f0, {"AAAAAA", "BBBBBB"}};
  const auto claim = [&probe](const std::string& mac) {
    return probe.request(mac).replace(14, 4, "\xc0\xa8\x07\xf0");
  };
  probe.on_arp_packet(probe.request("CCCCCC"));
  probe.on_arp_packet(claim("BBBBBB"));
  CHECK(probe.owner_mac.empty());
  probe.on_arp_packet(claim("CCCCCC"));
  CHECK(probe.owner_mac == "43:43:43:43:43:43");
}

}  // namespace panal
