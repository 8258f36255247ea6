#include "network/lan_probe.h"

#include <fmt/format.h>

namespace panal {

static constexpr std::string_view kArpForIpv4{"\x00\x01\x08\x00\x06\x04", 6};

static std::string probed_address_bytes(uint32_t address) {
  return {static_cast<char>(address >> 24), static_cast<char>(address >> 16), static_cast<char>(address >> 8),
          static_cast<char>(address)};
}

std::string LanProbe::request(const std::string& mac) const {
  // The zeros are the sender's IP address and the target's MAC address.
  return std::string(kArpForIpv4) + '\0' + '\1' + mac + std::string(4 + 6, '\0') +
         probed_address_bytes(address);
}

void LanProbe::on_arp_packet(std::string_view packet) {
  constexpr size_t kPacketBytes = 28, kSenderMacOffset = 8, kSenderIpOffset = 14;
  if (packet.size() < kPacketBytes || !packet.starts_with(kArpForIpv4)) return;
  if (packet.substr(kSenderIpOffset, 4) != probed_address_bytes(address)) return;
  if (own_macs.contains(packet.substr(kSenderMacOffset, 6))) return;
  owner_mac.clear();
  for (const char byte : packet.substr(kSenderMacOffset, 6))
    owner_mac += fmt::format("{}{:02x}", owner_mac.empty() ? "" : ":", static_cast<uint8_t>(byte));
}

void LanProbe::on_ip_packet(std::string_view packet, Direction direction) {
  constexpr size_t kMinHeaderBytes = 20, kProtocolOffset = 9;
  if (packet.size() < kMinHeaderBytes || static_cast<uint8_t>(packet[kProtocolOffset]) != kVrrpProtocol)
    return;
  const size_t header_bytes = static_cast<size_t>(packet[0] & 0x0f) * 4;
  constexpr size_t kRouterIdOffset = 1, kPriorityOffset = 2, kFirstAddressOffset = 8;
  if (packet.size() < header_bytes + kFirstAddressOffset) return;
  const std::string_view vrrp = packet.substr(header_bytes);
  router_ids.insert(static_cast<uint8_t>(vrrp[kRouterIdOffset]));
  if (direction == Direction::kSent && vrrp.substr(kFirstAddressOffset, 4) == probed_address_bytes(address))
    own_priority = static_cast<uint8_t>(vrrp[kPriorityOffset]);
}

}  // namespace panal
