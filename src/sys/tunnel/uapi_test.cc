#include "sys/tunnel/uapi.h"

#include <doctest/doctest.h>

#include "base/text.h"
#include "sys/tunnel/keys.h"

namespace panal {

TEST_CASE("peer edits are encoded for wireguard-go") {
  const std::string bytes(kTunnelKeyBytes, '\xab');
  const std::string key = base64_encode(bytes);
  const TunnelPeerEdits edits = {
      {.public_key = key, .remove = true},
      {.public_key = key, .endpoint = "[::1]:9", .keepalive = 5s, .add_allowed = {"240.80.0.0/16"}}};
  const std::string key_line = "public_key=" + hex(bytes) + "\n";
  CHECK(uapi::peers_request(edits).value() ==
        "set=1\n" + key_line + "remove=true\n" + key_line +
            "endpoint=[::1]:9\npersistent_keepalive_interval=5\nallowed_ip=240.80.0.0/16\n\n");
}

TEST_CASE("responses of wireguard-go are parsed") {
  const std::string bytes(kTunnelKeyBytes, '\xab');
  const WallTime now(100s);
  const auto state =
      uapi::parse_response("listen_port=7946\npublic_key=" + hex(bytes) +
                               "\nlast_handshake_time_sec=98\nlast_handshake_time_nsec=500000000\n"
                               "rx_bytes=92\nallowed_ip=240.80.0.1/32\nerrno=0\n\n",
                           now);
  REQUIRE(state.has_value());
  CHECK(state->port == 7946);
  CHECK(state->peers.at(0).public_key == base64_encode(bytes));
  CHECK(state->peers.at(0).handshake_age == 1500ms);
  CHECK(state->peers.at(0).received_bytes == 92);
  CHECK(uapi::parse_response("errno=-98\n\n", now).error().message.ends_with("address already in use"));
  for (const char* invalid : {"", "listen_port=1\n", "public_key=zz\nerrno=0\n\n"})
    CHECK_FALSE(uapi::parse_response(invalid, now).has_value());
}

TEST_CASE("a WireGuard public key is derived from the private key") {
  // Alice's keys in section 6.1 of RFC 7748.
  CHECK(derive_tunnel_public_key("dwdtCnMYpX08FsFyUbJmRd9ML4frwJkqsXf7pR25LCo=").value() ==
        "hSDwCYkwp1R0i33ctD73Wg2/Og0mOBr066SpjqqbTmo=");
  const TunnelKeys keys = generate_tunnel_keys().value();
  CHECK(derive_tunnel_public_key(keys.private_key).value() == keys.public_key);
  CHECK_FALSE(derive_tunnel_public_key("").has_value());
}

}  // namespace panal
