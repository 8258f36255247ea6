// The format of certificate.pem: the node's certificate, followed by its private key, which the vault
// encrypts.
#pragma once
#include "io/crypto.h"
#include "io/vault.h"

namespace panal {

// TunnelKeyring also stores the WireGuard keys in this format, with an empty certificate.
Result<std::string> encode_certificate_file(Vault& vault, const KeyPair& pair);
// Also accepts the unencrypted key that releases up to 0.4.0 wrote.
Result<KeyPair> decode_certificate_file(Vault& vault, const std::string& text);
// Returns true if the private key is encrypted with the vault's newest key. Otherwise, callers save the file
// again.
bool is_sealed_with_current_key(Vault& vault, const std::string& text);

}  // namespace panal
