#include "network/probe_packet.h"

#include <algorithm>

namespace panal {

// Both ranges are /16 subnets of the reserved block 240.0.0.0/4, so no ingress network overlaps them. The
// kernel repeats the sender's IP address in its response, so that field carries the tag.
static constexpr Ip4 kTagRange = 240u << 24 | 82u << 16, kSpareRange = 240u << 24 | 83u << 16;

static constexpr uint32_t kVxlanValidVni = 0x08000000;  // RFC 7348.
static constexpr uint16_t kMacPrefix = 0x0242;          // As in mac_for_ip().
static constexpr uint16_t kArpEtherType = 0x0806;
// RFC 826: Ethernet and IPv4, with addresses of 6 and 4 bytes.
static constexpr std::string_view kArpHeader{"\x00\x01\x08\x00\x06\x04", 6};
static constexpr uint16_t kArpRequest = 1, kArpReply = 2;

// The offsets in an Ethernet frame.
static constexpr size_t kEtherTypeAt = 12, kArpHeaderAt = 14, kOperationAt = 20, kSenderMacAt = 22,
                        kSenderIpAt = 28, kTargetMacAt = 32, kTargetIpAt = 38;

static void put16(std::string& out, uint16_t value) {
  out += static_cast<char>(value >> 8);
  out += static_cast<char>(value);
}

static void put32(std::string& out, uint32_t value) {
  put16(out, static_cast<uint16_t>(value >> 16));
  put16(out, static_cast<uint16_t>(value));
}

static void put_mac(std::string& out, Ip4 address) {
  put16(out, kMacPrefix);
  put32(out, address);
}

static uint16_t get16(std::string_view bytes, size_t at) {
  return static_cast<uint16_t>(static_cast<uint8_t>(bytes[at]) << 8 | static_cast<uint8_t>(bytes[at + 1]));
}

static uint32_t get32(std::string_view bytes, size_t at) {
  return uint32_t{get16(bytes, at)} << 16 | get16(bytes, at + 2);
}

Ip4 spare_probe_address(uint32_t node_index) { return kSpareRange | (node_index & 0xffff); }

std::string encode_probe(const ProbePacket& probe, size_t size_bytes) {
  std::string out;
  // The payload is the VXLAN header, the Ethernet header and the ARP request, in this order.
  put32(out, kVxlanValidVni);
  put32(out, probe.vni << 8);

  put_mac(out, probe.destination);
  put_mac(out, probe.source);
  put16(out, kArpEtherType);

  out += kArpHeader;
  put16(out, kArpRequest);
  put_mac(out, probe.source);
  put32(out, kTagRange | probe.tag);
  // The kernel ignores the target's MAC address in a request, so that field carries the announcement.
  put16(out, probe.announced_mtu);
  put32(out, 0);
  put32(out, probe.destination);

  out.resize(std::max(out.size(), size_bytes));
  return out;
}

std::optional<ProbeFrame> decode_probe_frame(std::string_view frame) {
  if (frame.size() < kProbeFrameBytes || get16(frame, kEtherTypeAt) != kArpEtherType ||
      !frame.substr(kArpHeaderAt).starts_with(kArpHeader))
    return std::nullopt;

  const uint16_t operation = get16(frame, kOperationAt);
  // In a probe, the sender's IP field carries the tag, so its address is taken from its MAC address.
  if (operation == kArpRequest && get16(frame, kSenderMacAt) == kMacPrefix)
    return ProbeFrame{.kind = ProbeFrame::Kind::kProbe,
                      .source = get32(frame, kSenderMacAt + sizeof kMacPrefix),
                      .announced_mtu = get16(frame, kTargetMacAt)};

  // A reply answers a probe only if its target IP address is in the tag range.
  const Ip4 target = get32(frame, kTargetIpAt);
  if (operation != kArpReply || !Cidr{kTagRange, 16}.contains(target)) return std::nullopt;
  return ProbeFrame{.kind = ProbeFrame::Kind::kResponse,
                    .source = get32(frame, kSenderIpAt),
                    .tag = static_cast<uint16_t>(target)};
}

}  // namespace panal
