#include "sys/tunnel/keys.h"

#include <openssl/evp.h>

#include "base/text.h"
#include "network/tunnel_peers.h"

namespace panal {

using KeyPointer = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;

// `get` is one of OpenSSL's functions that export a raw key.
static Result<std::string> export_key(const KeyPointer& key, decltype(&EVP_PKEY_get_raw_public_key) get) {
  std::string bytes(kTunnelKeyBytes, '\0');
  size_t size = bytes.size();
  if (!key || get(key.get(), reinterpret_cast<unsigned char*>(bytes.data()), &size) != 1)
    return fail(Code::kInternal, "failed to compute a WireGuard key");
  return base64_encode(bytes);
}

Result<TunnelKeys> generate_tunnel_keys() {
  const KeyPointer key(EVP_PKEY_Q_keygen(nullptr, nullptr, "X25519"), EVP_PKEY_free);
  TunnelKeys keys;
  TRY(keys.private_key, export_key(key, EVP_PKEY_get_raw_private_key));
  TRY(keys.public_key, export_key(key, EVP_PKEY_get_raw_public_key));
  return keys;
}

Result<std::string> derive_tunnel_public_key(const std::string& private_key) {
  TRY(const std::string bytes, decode_tunnel_key(private_key));
  const auto* data = reinterpret_cast<const unsigned char*>(bytes.data());
  const KeyPointer key(EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, data, bytes.size()),
                       EVP_PKEY_free);
  return export_key(key, EVP_PKEY_get_raw_public_key);
}

}  // namespace panal
