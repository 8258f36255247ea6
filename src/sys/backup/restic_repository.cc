#include "sys/backup/restic_repository.h"

#include <fmt/core.h>
#include <openssl/evp.h>
#include <openssl/rand.h>

#include <bit>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/json.h"
#include "base/text.h"
#include "sys/tls/sha256_digest.h"

namespace panal {
namespace {

constexpr uint64_t kScryptCost = 1024, kScryptBlockSize = 8, kScryptParallelism = 1;
constexpr size_t kScryptSaltBytes = 64, kRepositoryIdBytes = 32, kAesBlockBytes = 16, kResticKeyBytes = 64;
constexpr int kChunkerPolynomialDegree = 53;

const uint8_t* octets(std::string_view text) { return reinterpret_cast<const uint8_t*>(text.data()); }
uint8_t* writable_octets(std::string& text) { return reinterpret_cast<uint8_t*>(text.data()); }

std::string random_octets(size_t count) {
  std::string random(count, '\0');
  CHECK(RAND_bytes(writable_octets(random), static_cast<int>(count)) == 1);
  return random;
}

struct ResticKey {
  explicit ResticKey(const std::string& all)
      : encrypt(all.substr(0, 32)), mac_k(all.substr(32, 16)), mac_r(all.substr(48, 16)) {}

  std::string encrypt, mac_k, mac_r;
};

Result<std::string> encrypt_in_counter_mode(const EVP_CIPHER* cipher, std::string_view key,
                                            std::string_view counter, std::string text) {
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> context(EVP_CIPHER_CTX_new(),
                                                                           EVP_CIPHER_CTX_free);
  int size = static_cast<int>(text.size());
  if (!context || EVP_EncryptInit_ex(context.get(), cipher, nullptr, octets(key), octets(counter)) != 1 ||
      EVP_EncryptUpdate(context.get(), writable_octets(text), &size, octets(text), size) != 1)
    return fail(Code::kInternal, "OpenSSL cannot encrypt with AES");
  return text;
}

// Returns a nonce, the text encrypted with AES-256, and its Poly1305-AES tag.
Result<std::string> seal_for_restic(const ResticKey& key, std::string text) {
  const std::string nonce = random_octets(kAesBlockBytes);
  TRY(const std::string encrypted,
      encrypt_in_counter_mode(EVP_aes_256_ctr(), key.encrypt, nonce, std::move(text)));
  // The first block of the key stream is the encrypted nonce.
  TRY(const std::string pad,
      encrypt_in_counter_mode(EVP_aes_128_ctr(), key.mac_k, nonce, std::string(kAesBlockBytes, '\0')));
  const std::string mac_key = key.mac_r + pad;
  std::string tag(kAesBlockBytes, '\0');
  size_t size = 0;
  if (!EVP_Q_mac(nullptr, "POLY1305", nullptr, nullptr, nullptr, mac_key.data(), mac_key.size(),
                 octets(encrypted), encrypted.size(), writable_octets(tag), tag.size(), &size))
    return fail(Code::kInternal, "OpenSSL lacks Poly1305");
  return nonce + encrypted + tag;
}

Result<std::string> make_key_file(const ResticKey& master, const std::string& password) {
  const std::string salt = random_octets(kScryptSaltBytes);
  std::string derived(kResticKeyBytes, '\0');
  if (EVP_PBE_scrypt(password.data(), password.size(), octets(salt), salt.size(), kScryptCost,
                     kScryptBlockSize, kScryptParallelism, /*maxmem=*/0, writable_octets(derived),
                     derived.size()) != 1)
    return fail(Code::kInternal, "OpenSSL lacks scrypt");

  const JsonObject mac = {{"k", base64_encode(master.mac_k)}, {"r", base64_encode(master.mac_r)}};
  const JsonObject keys = {{"mac", mac}, {"encrypt", base64_encode(master.encrypt)}};
  TRY(const std::string data, seal_for_restic(ResticKey(derived), dump(keys)));
  return dump(JsonObject{{"username", "root"},
                         {"kdf", "scrypt"},
                         {"N", kScryptCost},
                         {"r", kScryptBlockSize},
                         {"p", kScryptParallelism},
                         {"salt", base64_encode(salt)},
                         {"data", base64_encode(data)}});
}

int degree_of(uint64_t polynomial) { return 63 - std::countl_zero(polynomial); }

uint64_t polynomial_remainder(uint64_t dividend, uint64_t divisor) {
  while (degree_of(dividend) >= degree_of(divisor))
    dividend ^= divisor << (degree_of(dividend) - degree_of(divisor));
  return dividend;
}

uint64_t square_modulo(uint64_t value, uint64_t modulus) {
  uint64_t square = 0;
  for (int bit = degree_of(value); bit >= 0; --bit)
    square = polynomial_remainder(square << 1 ^ ((value >> bit & 1) != 0 ? value : 0), modulus);
  return square;
}

// About one in 27 candidates is irreducible.
uint64_t random_chunker_polynomial() {
  constexpr uint64_t kLeadingTerm = uint64_t{1} << kChunkerPolynomialDegree;
  while (true) {
    uint64_t candidate = 0;
    random_octets(sizeof candidate).copy(reinterpret_cast<char*>(&candidate), sizeof candidate);
    candidate = candidate % kLeadingTerm | kLeadingTerm | 1;
    if (is_irreducible_polynomial(candidate)) return candidate;
  }
}

}  // namespace

// Ben-Or's test: each irreducible factor of degree N divides x^(2^N) + x.
bool is_irreducible_polynomial(uint64_t polynomial) {
  constexpr uint64_t kX = 0b10;
  uint64_t power = kX;
  for (int degree = 1; 2 * degree <= degree_of(polynomial); ++degree) {
    power = square_modulo(power, polynomial);
    uint64_t common_divisor = polynomial;
    for (uint64_t rest = power ^ kX; rest != 0;)
      common_divisor = std::exchange(rest, polynomial_remainder(common_divisor, rest));
    if (common_divisor != 1) return false;
  }
  return true;
}

Result<NewRepository> make_restic_repository(const std::string& random_password) {
  const ResticKey master(random_octets(kResticKeyBytes));
  const JsonObject settings = {{"version", 2},
                               {"id", hex(random_octets(kRepositoryIdBytes))},
                               {"chunker_polynomial", fmt::format("{:x}", random_chunker_polynomial())}};
  TRY(const std::string config, seal_for_restic(master, dump(settings)));
  TRY(const std::string key, make_key_file(master, random_password));
  return NewRepository{.key_id = sha256_hex(key), .key = key, .config = base64_encode(config)};
}

}  // namespace panal
