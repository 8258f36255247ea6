#include "network/discovery_packet.h"

#include <cstdint>

namespace panal {

static constexpr std::string_view kMagicAndVersion = "PNLD\1";

static void append_field(std::string& out, const std::string& field) {
  out += static_cast<char>(field.size() >> 8);
  out += static_cast<char>(field.size() & 0xff);
  out += field;
}

// Removes the field from the front of `bytes`. Returns false if it is incomplete.
static bool take_field(std::string_view& bytes, std::string& field) {
  if (bytes.size() < 2) return false;
  const size_t size = size_t{static_cast<uint8_t>(bytes[0])} << 8 | static_cast<uint8_t>(bytes[1]);
  bytes.remove_prefix(2);
  if (bytes.size() < size) return false;
  field = bytes.substr(0, size);
  bytes.remove_prefix(size);
  return true;
}

std::string signed_part(const DiscoveryPacket& packet) {
  std::string out(kMagicAndVersion);
  out += static_cast<char>(packet.type);
  for (const auto* field : {&packet.cluster_id, &packet.nonce, &packet.payload, &packet.certificate})
    append_field(out, *field);
  return out;
}

std::string encode(const DiscoveryPacket& packet) {
  std::string out = signed_part(packet);
  append_field(out, packet.signature);
  return out;
}

std::optional<DiscoveryPacket> decode_discovery_packet(std::string_view bytes) {
  using Type = DiscoveryPacket::Type;
  if (bytes.size() > kMaxDiscoveryPacketBytes || !bytes.starts_with(kMagicAndVersion)) return std::nullopt;
  bytes.remove_prefix(kMagicAndVersion.size());
  if (bytes.empty()) return std::nullopt;

  DiscoveryPacket packet;
  packet.type = static_cast<Type>(bytes[0]);
  bytes.remove_prefix(1);
  if (packet.type != Type::kQuery && packet.type != Type::kResponse) return std::nullopt;
  for (auto* field :
       {&packet.cluster_id, &packet.nonce, &packet.payload, &packet.certificate, &packet.signature})
    if (!take_field(bytes, *field)) return std::nullopt;
  if (!bytes.empty() || packet.nonce.size() != kDiscoveryNonceBytes) return std::nullopt;
  return packet;
}

}  // namespace panal
