#include "ca/sealed_key.h"

#include "base/text.h"

namespace panal {

// Programs that read certificates pass over what has another name.
static constexpr std::string_view kBegin = "-----BEGIN SEALED PRIVATE KEY-----\n",
                                  kEnd = "\n-----END SEALED PRIVATE KEY-----\n",
                                  kPlain = "-----BEGIN PRIVATE KEY-----";

// The certificate, the name of the seal, and the sealed key.
struct SealedKey {
  std::string certificate, name, key;
};

// The key stands last in the file: what looks like one before it belongs to the certificate.
static std::optional<SealedKey> find_sealed(const std::string& text) {
  const size_t begin = text.rfind(kBegin), end = text.rfind(kEnd);
  if (begin == std::string::npos || end == std::string::npos || end < begin) return std::nullopt;
  const std::string inside = text.substr(begin + kBegin.size(), end - begin - kBegin.size());
  const size_t line = inside.find('\n');
  if (line == std::string::npos) return std::nullopt;
  return SealedKey{text.substr(0, begin), std::string(1, '\0') + inside.substr(0, line),
                   unbase64(inside.substr(line + 1)).value_or("")};
}

Result<std::string> write_certificate(Vault& vault, const KeyPair& pair) {
  TRY(const SealPtr seal, vault.make_seal());
  return pair.certificate + std::string(kBegin) + seal->name().substr(1) + "\n" +
         base64(seal->close(0, pair.key)) + std::string(kEnd);
}

Result<KeyPair> read_certificate(Vault& vault, const std::string& text) {
  if (const auto sealed = find_sealed(text)) {
    TRY(const SealPtr seal, vault.find_seal(sealed->name));
    TRY(const std::string key, seal->open(0, sealed->key));
    return KeyPair{sealed->certificate, key};
  }
  const size_t key = text.find(kPlain);
  if (key == std::string::npos)
    return fail(Code::kInternal, "the node certificate exists, but its private key is missing");
  return KeyPair{text.substr(0, key), text.substr(key)};
}

bool is_sealed_anew(Vault& vault, const std::string& text) {
  const auto sealed = find_sealed(text);
  const auto seal = sealed ? vault.find_seal(sealed->name) : SealPtr();
  return seal && *seal && vault.is_newest(**seal);
}

}  // namespace panal
