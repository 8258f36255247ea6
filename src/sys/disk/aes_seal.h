// Seal on AES-256-GCM. Each file's key is derived from the vault's and a salt in the seal's name, so that the
// random nonces of one file never meet those of another.
#pragma once
#include <optional>

#include "io/vault.h"

namespace panal {

/// Bytes that a sealed record has more than its text: a nonce before it, a tag behind it.
constexpr size_t kSealOverheadBytes = 12 + 16;

struct VaultKey {
  std::string id;      // 16 hex digits
  std::string secret;  // 32 bytes
};
VaultKey generate_vault_key();
/// Of a text that nobody can guess.
VaultKey derive_vault_key(std::string_view text);

SealPtr create_seal(const VaultKey& key);
/// The id of the key that a seal of this name needs; nothing if it is no seal's name.
std::optional<std::string> key_id_of_seal(std::string_view name);
/// With the key of the id that the name says.
SealPtr open_seal(const VaultKey& key, std::string_view name);

}  // namespace panal
