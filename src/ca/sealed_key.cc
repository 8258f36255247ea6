#include "ca/sealed_key.h"

#include "base/text.h"

namespace panal {

// Tools that read certificates skip PEM blocks with an unknown label.
static constexpr std::string_view kSealedKeyBegin = "-----BEGIN SEALED PRIVATE KEY-----\n",
                                  kSealedKeyEnd = "\n-----END SEALED PRIVATE KEY-----\n",
                                  kPlainKeyBegin = "-----BEGIN PRIVATE KEY-----";

// The PEM block holds the seal's name on one line, and the encrypted key in base64 on the next. The name
// begins with a NUL byte, which the file omits.
struct SealedKey {
  std::string certificate, name, key;
};

// Splits the file into its parts, or returns nullopt if it has no encrypted key. The key is the last block in
// the file. Anything before it belongs to the certificate, even if it looks like a key.
static std::optional<SealedKey> find_sealed(const std::string& text) {
  const size_t begin = text.rfind(kSealedKeyBegin), end = text.rfind(kSealedKeyEnd);
  if (begin == std::string::npos || end == std::string::npos || end < begin) return std::nullopt;
  const std::string body = text.substr(begin + kSealedKeyBegin.size(), end - begin - kSealedKeyBegin.size());
  const size_t line = body.find('\n');
  if (line == std::string::npos) return std::nullopt;
  return SealedKey{text.substr(0, begin), std::string(1, '\0') + body.substr(0, line),
                   base64_decode(body.substr(line + 1)).value_or("")};
}

// A seal binds each record to its position in a file. This file has a single record, at position 0.
Result<std::string> encode_certificate_file(Vault& vault, const KeyPair& pair) {
  TRY(const SealPtr seal, vault.create_seal());
  return pair.certificate + std::string(kSealedKeyBegin) + seal->name().substr(1) + "\n" +
         base64_encode(seal->encrypt(0, pair.key)) + std::string(kSealedKeyEnd);
}

Result<KeyPair> decode_certificate_file(Vault& vault, const std::string& text) {
  if (const auto sealed = find_sealed(text)) {
    TRY(const SealPtr seal, vault.find_seal(sealed->name));
    TRY(const std::string key, seal->decrypt(0, sealed->key));
    return KeyPair{sealed->certificate, key};
  }
  const size_t key = text.find(kPlainKeyBegin);
  if (key == std::string::npos)
    return fail(Code::kInternal, "the node certificate exists, but its private key is missing");
  return KeyPair{text.substr(0, key), text.substr(key)};
}

bool is_sealed_with_current_key(Vault& vault, const std::string& text) {
  const auto sealed = find_sealed(text);
  const auto seal = sealed ? vault.find_seal(sealed->name) : SealPtr();
  return seal && *seal && vault.is_newest(**seal);
}

}  // namespace panal
