// A node's private key as it lies on the disk, behind its certificate.
#pragma once
#include "io/crypto.h"
#include "io/vault.h"

namespace panal {

/// The certificate, and its key sealed.
Result<std::string> encode_certificate_file(Vault& vault, const KeyPair& pair);
/// Up to 0.4.0 the key was plain.
Result<KeyPair> decode_certificate_file(Vault& vault, const std::string& text);
/// Whether the key lies there sealed with the vault's newest.
bool is_sealed_with_current_key(Vault& vault, const std::string& text);

}  // namespace panal
