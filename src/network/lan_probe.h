// Finds out whether an IPv4 address is free on a LAN (RFC 5227), and which VRRP routers are active there.
// The packets have no Ethernet header. This code does no I/O.
#pragma once
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace panal {

constexpr uint8_t kVrrpProtocol = 112;

struct LanProbe {
  uint32_t address = 0;  // In host byte order.
  // In binary form. Linux responds on each of its interfaces in the LAN, which is no conflict.
  std::set<std::string, std::less<>> own_macs = {};
  std::string owner_mac = {};  // Of a device that has the address, as text.
  std::set<uint32_t> router_ids = {};
  std::optional<int> own_priority = {};  // In the last advertisement that this host has sent for the address.

  // Returns an ARP request without a sender address, which changes no cache.
  std::string request(const std::string& mac) const;
  void on_arp_packet(std::string_view packet);
  enum class Direction { kReceived, kSent };
  void on_ip_packet(std::string_view packet, Direction direction);
};

}  // namespace panal
