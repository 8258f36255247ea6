// Fuzzes the messages with which nodes agree on a WireGuard path. A decoded message must round-trip, and no
// sequence of messages from a peer may make a node send its traffic through a worker.
#include "fuzz.h"
#include "network/tunnel_address.h"
#include "network/wireguard/path_selector.h"

using namespace panal;
using namespace panal::wireguard;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::string_view input = as_text(data, size);
  if (const auto message = decode_message(input)) MUST(decode_message(encode_message(*message)) == message);

  const Topology topology{.self = 1,
                          .members = {{.id = "self", .index = 1, .public_key = "key1", .is_manager = true},
                                      {.id = "manager", .index = 2, .public_key = "key2", .is_manager = true},
                                      {.id = "worker3", .index = 3, .public_key = "key3"},
                                      {.id = "worker4", .index = 4, .public_key = "key4"}},
                          .relay = 2};
  MonoTime now{1h};
  PathSelector selector(topology, {}, {}, 1, now);
  // Each record has a byte for the source, a byte for the length, and the datagram.
  while (input.size() >= 2) {
    const auto source = static_cast<NodeIndex>(static_cast<uint8_t>(input[0]) % 5);
    const std::string_view datagram = input.substr(2, static_cast<uint8_t>(input[1]));
    input.remove_prefix(2 + datagram.size());
    selector.on_datagram({source, Channel::kLink}, datagram, now);

    const Actions actions = selector.step(now);
    for (const Destination& probe : actions.probes)
      if (probe.node == 2) selector.on_probe_response(probe, now, 1ms);
    for (const TunnelPeer& peer : actions.device.changed)
      for (const std::string& prefix : peer.allowed)
        MUST(peer.public_key == "key2" || prefix == peer.address + "/32" ||
             prefix == link_address(*tunnel_index(peer.address)) + "/32");
    now += 500ms;
  }
  return 0;
}
