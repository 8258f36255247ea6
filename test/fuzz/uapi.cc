// Fuzzes the responses of wireguard-go. Whatever they contain, a peer table can adopt them.
#include "sys/tunnel/uapi.h"

#include "fuzz.h"

using namespace panal;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const auto state = uapi::parse_response(as_text(data, size), WallTime(1'800'000'000s));
  if (!state) return 0;
  for (const TunnelPeerStatus& peer : state->peers) {
    MUST(decode_tunnel_key(peer.public_key).has_value());
    MUST(peer.handshake_age.value_or(0s) >= 0s);
  }
  (void)TunnelPeerTable::adopt(state->peers).reconcile({});
  return 0;
}
