// WireGuard's X25519 keys, in base64.
#pragma once
#include "io/tunnel.h"

namespace panal {

Result<TunnelKeys> generate_tunnel_keys();
Result<std::string> derive_tunnel_public_key(const std::string& private_key);

}  // namespace panal
