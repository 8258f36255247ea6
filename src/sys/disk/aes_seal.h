// Implements Seal with AES-256-GCM. Each file's key is derived from a vault key and a salt in the seal's
// name, so random nonces cannot collide across files. A vault key is one of this node's keys for encryption
// at rest (io/vault.h).
#pragma once
#include <optional>

#include "io/vault.h"

namespace panal {

// The nonce before the ciphertext and the tag after it.
constexpr size_t kSealOverheadBytes = 12 + 16;

struct VaultKey {
  std::string id;      // 16 hex digits.
  std::string secret;  // 32 bytes.
};
VaultKey generate_vault_key();
// Derives an encryption key from an unlock key. It does no key stretching, so the text must have high
// entropy. The key encrypts the vault under autolock, and swarm backups.
VaultKey derive_vault_key(std::string_view text);

// Creates the seal for a new file, with a random salt. A seal encrypts and decrypts the records of one file.
SealPtr create_seal(const VaultKey& key);
// Returns the ID of the key that a seal needs, or nullopt if `name` is not the name of a seal.
std::optional<std::string> key_id_of_seal(std::string_view name);
// Recreates the seal of an existing file from its name. `key` must be the key whose ID is in `name`.
SealPtr open_seal(const VaultKey& key, std::string_view name);

}  // namespace panal
