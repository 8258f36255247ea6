// Fuzzes the datagrams that any host on the LAN can send to a node, and the manager locations in them. A
// packet must have exactly one encoding, or its signature would not cover all of its bytes.
#include "fuzz.h"
#include "network/discovery_packet.h"
#include "network/lan_probe.h"
#include "node/manager_location.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto bytes = as_text(data, size);
  LanProbe probe;
  probe.on_arp_packet(bytes);
  probe.on_ip_packet(bytes, LanProbe::Direction::kSent);
  MUST(probe.owner_mac.empty() || probe.owner_mac.size() == 17);

  const auto packet = decode_discovery_packet(bytes);
  if (!packet) return 0;
  MUST(encode(*packet) == bytes);
  MUST(bytes.starts_with(signed_part(*packet)));
  MUST(packet->nonce.size() == kDiscoveryNonceBytes);

  const auto locations = decode_manager_locations(packet->payload);
  if (locations) MUST(decode_manager_locations(encode(*locations)).has_value());
  return 0;
}
