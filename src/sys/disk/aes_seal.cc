#include "sys/disk/aes_seal.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>

#include "base/check.h"
#include "base/text.h"

namespace panal {
namespace {

constexpr size_t kNonce = 12, kTag = 16, kSecret = 32, kSalt = 16, kId = 16;
// The zero cannot begin a record of what was written before there were seals.
constexpr std::string_view kBegin{"\0panal sealed 1 ", 16};

const uint8_t* bytes(std::string_view text) { return reinterpret_cast<const uint8_t*>(text.data()); }
uint8_t* bytes(std::string& text) { return reinterpret_cast<uint8_t*>(text.data()); }

std::string random_bytes(size_t count) {
  std::string out(count, '\0');
  CHECK(RAND_bytes(bytes(out), static_cast<int>(count)) == 1);
  return out;
}

std::string mix(std::string_view secret, std::string_view text) {
  std::string out(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  CHECK(HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()), bytes(text), text.size(),
             bytes(out), &size));
  out.resize(size);
  return out;
}

struct Free {
  void operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }
};
using Context = std::unique_ptr<EVP_CIPHER_CTX, Free>;

const EVP_CIPHER* aes() {
  static EVP_CIPHER* const kCipher = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  return kCipher;
}

class AesSeal final : public Seal {
 public:
  AesSeal(std::string name, std::string secret) : name_(std::move(name)), secret_(std::move(secret)) {}
  const std::string& name() const override { return name_; }

  std::string close(uint64_t at, std::string_view text) const override {
    std::string out = random_bytes(kNonce);
    out.resize(kNonce + text.size() + kTag);
    const Context context(EVP_CIPHER_CTX_new());
    const std::string place = std::to_string(at);
    int size = 0;
    CHECK(EVP_EncryptInit_ex2(context.get(), aes(), bytes(secret_), bytes(out), nullptr));
    CHECK(EVP_EncryptUpdate(context.get(), nullptr, &size, bytes(place), static_cast<int>(place.size())));
    CHECK(EVP_EncryptUpdate(context.get(), bytes(out) + kNonce, &size, bytes(text),
                            static_cast<int>(text.size())));
    CHECK(EVP_EncryptFinal_ex(context.get(), bytes(out) + kNonce + text.size(), &size));
    CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_GET_TAG, kTag, out.data() + kNonce + text.size()));
    return out;
  }

  Result<std::string> open(uint64_t at, std::string_view sealed) const override {
    const auto broken = [] {
      return fail(Code::kInternal, "failed to decrypt: the data was modified or is corrupt");
    };
    if (sealed.size() < kSealBytes) return broken();
    const std::string_view text = sealed.substr(kNonce, sealed.size() - kSealBytes);
    std::string tag(sealed.substr(sealed.size() - kTag)), out(text.size(), '\0');
    const Context context(EVP_CIPHER_CTX_new());
    const std::string place = std::to_string(at);
    int size = 0;
    const bool sound =
        EVP_DecryptInit_ex2(context.get(), aes(), bytes(secret_), bytes(sealed), nullptr) &&
        EVP_DecryptUpdate(context.get(), nullptr, &size, bytes(place), static_cast<int>(place.size())) &&
        EVP_DecryptUpdate(context.get(), bytes(out), &size, bytes(text), static_cast<int>(text.size())) &&
        EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_SET_TAG, kTag, tag.data()) &&
        EVP_DecryptFinal_ex(context.get(), bytes(tag), &size) > 0;
    if (!sound) return broken();
    return out;
  }

 private:
  const std::string name_, secret_;
};

std::string salt_of(std::string_view name) { return std::string(name.substr(kBegin.size() + kId + 1)); }

}  // namespace

VaultKey make_vault_key() { return {hex(random_bytes(kId / 2)), random_bytes(kSecret)}; }

VaultKey key_of_text(std::string_view text) { return {std::string(kId, '0'), mix("panal unlock key", text)}; }

SealPtr make_seal(const VaultKey& key) {
  return seal_of_name(key, std::string(kBegin) + key.id + " " + hex(random_bytes(kSalt)));
}

std::optional<std::string> key_named(std::string_view name) {
  if (!name.starts_with(kBegin) || name.size() != kBegin.size() + kId + 1 + 2 * kSalt) return std::nullopt;
  return std::string(name.substr(kBegin.size(), kId));
}

SealPtr seal_of_name(const VaultKey& key, std::string_view name) {
  return std::make_shared<AesSeal>(std::string(name), mix(key.secret, salt_of(name)));
}

}  // namespace panal
