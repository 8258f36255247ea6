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

TEST_CASE("LAN probe: the host's priority is that of its own advertisement for the address") {
  using enum LanProbe::Direction;
  const auto advertisement = [](char router_id, char priority, const char* address) {
    std::string packet(28, '\0');
    packet[0] = 0x45;
    packet[9] = kVrrpProtocol;
    packet[21] = router_id;
    packet[22] = priority;
    return packet + address;
  };
  LanProbe probe{0xc0a807f0};
  probe.on_ip_packet(advertisement(1, 10, "\xc0\xa8\x07\xf0"), kReceived);
  probe.on_ip_packet(advertisement(2, 20, "\xc0\xa8\x07\xf1"), kSent);
  probe.on_ip_packet(advertisement(3, 30, "").substr(0, 23), kSent);
  CHECK(!probe.own_priority);
  CHECK(probe.router_ids == std::set<uint32_t>{1, 2});
  probe.on_ip_packet(advertisement(1, '\xea', "\xc0\xa8\x07\xf0"), kSent);
  CHECK(probe.own_priority == 234);
}

}  // namespace panal
