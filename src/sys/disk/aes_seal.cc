#include "sys/disk/aes_seal.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <array>

#include "base/check.h"
#include "base/text.h"

namespace panal {
namespace {

constexpr size_t kNonceBytes = 12;
constexpr size_t kTagBytes = 16;
constexpr size_t kSecretBytes = 32;
constexpr size_t kSaltBytes = 16;
constexpr size_t kKeyIdLength = 16;
// No record of an unencrypted file starts with a zero byte.
constexpr std::string_view kSealNamePrefix{"\0panal sealed 1 ", 16};

const uint8_t* bytes(std::string_view text) { return reinterpret_cast<const uint8_t*>(text.data()); }
uint8_t* bytes(std::string& text) { return reinterpret_cast<uint8_t*>(text.data()); }

std::string random_bytes(size_t count) {
  std::string out(count, '\0');
  CHECK(RAND_bytes(bytes(out), static_cast<int>(count)) == 1);
  return out;
}

std::string hmac(std::string_view secret, std::string_view text) {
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

  // Returns a random nonce, the ciphertext and the tag. `position` is authenticated but not stored.
  std::string encrypt(uint64_t position, std::string_view text) const override {
    std::string out = random_bytes(kNonceBytes);
    out.resize(kNonceBytes + text.size() + kTagBytes);
    const Context context(EVP_CIPHER_CTX_new());
    const std::string associated_data = std::to_string(position);
    int size = 0;
    CHECK(EVP_EncryptInit_ex2(context.get(), aes(), bytes(secret_), bytes(out), nullptr));
    CHECK(EVP_EncryptUpdate(context.get(), nullptr, &size, bytes(associated_data),
                            static_cast<int>(associated_data.size())));
    CHECK(EVP_EncryptUpdate(context.get(), bytes(out) + kNonceBytes, &size, bytes(text),
                            static_cast<int>(text.size())));
    CHECK(EVP_EncryptFinal_ex(context.get(), bytes(out) + kNonceBytes + text.size(), &size));
    CHECK(EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_GET_TAG, kTagBytes,
                              out.data() + kNonceBytes + text.size()));
    return out;
  }

  Result<std::string> decrypt(uint64_t position, std::string_view sealed) const override {
    const auto decrypt_error = [] {
      return fail(Code::kInternal, "failed to decrypt: the data was modified or is corrupt");
    };
    if (sealed.size() < kSealOverheadBytes) return decrypt_error();
    const std::string_view text = sealed.substr(kNonceBytes, sealed.size() - kSealOverheadBytes);
    std::string tag(sealed.substr(sealed.size() - kTagBytes)), out(text.size(), '\0');
    const Context context(EVP_CIPHER_CTX_new());
    const std::string associated_data = std::to_string(position);
    int size = 0;
    // The last call verifies the tag. In GCM it writes no output, so `tag` only serves as its buffer.
    const bool is_authentic =
        EVP_DecryptInit_ex2(context.get(), aes(), bytes(secret_), bytes(sealed), nullptr) &&
        EVP_DecryptUpdate(context.get(), nullptr, &size, bytes(associated_data),
                          static_cast<int>(associated_data.size())) &&
        EVP_DecryptUpdate(context.get(), bytes(out), &size, bytes(text), static_cast<int>(text.size())) &&
        EVP_CIPHER_CTX_ctrl(context.get(), EVP_CTRL_AEAD_SET_TAG, kTagBytes, tag.data()) &&
        EVP_DecryptFinal_ex(context.get(), bytes(tag), &size) > 0;
    if (!is_authentic) return decrypt_error();
    return out;
  }

 private:
  const std::string name_, secret_;
};

// A seal's name is the prefix, the key ID, a space and the salt in hex.
std::string salt_of(std::string_view name) {
  return std::string(name.substr(kSealNamePrefix.size() + kKeyIdLength + 1));
}

}  // namespace

VaultKey generate_vault_key() { return {hex(random_bytes(kKeyIdLength / 2)), random_bytes(kSecretBytes)}; }

VaultKey derive_vault_key(std::string_view text) {
  return {std::string(kKeyIdLength, '0'), hmac("panal unlock key", text)};
}

SealPtr create_seal(const VaultKey& key) {
  return open_seal(key, std::string(kSealNamePrefix) + key.id + " " + hex(random_bytes(kSaltBytes)));
}

std::optional<std::string> key_id_of_seal(std::string_view name) {
  if (!name.starts_with(kSealNamePrefix) ||
      name.size() != kSealNamePrefix.size() + kKeyIdLength + 1 + 2 * kSaltBytes)
    return std::nullopt;
  return std::string(name.substr(kSealNamePrefix.size(), kKeyIdLength));
}

SealPtr open_seal(const VaultKey& key, std::string_view name) {
  return std::make_shared<AesSeal>(std::string(name), hmac(key.secret, salt_of(name)));
}

}  // namespace panal
