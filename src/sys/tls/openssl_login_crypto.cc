#include "sys/tls/openssl_login_crypto.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "base/check.h"
#include "base/host_port.h"
#include "base/text.h"
#include "sys/tls/openssl_objects.h"

namespace panal {
namespace {

constexpr uint64_t kMaxScryptMemoryBytes = 257 << 20;
constexpr uint64_t kMaxScryptParallelism = 16;

class OpensslLoginCrypto final : public LoginCrypto {
 public:
  Result<std::string> scrypt(const std::string& password, const std::string& salt,
                             ScryptCost cost) const override {
    std::string out(32, '\0');
    if (cost.p > kMaxScryptParallelism ||
        EVP_PBE_scrypt(password.data(), password.size(), openssl::bytes_of(salt), salt.size(), cost.n, cost.r,
                       cost.p, kMaxScryptMemoryBytes, writable(out), out.size()) != 1)
      return openssl::openssl_error("hash password");
    return out;
  }

  std::string sha256(const std::string& data) const override {
    std::string out(SHA256_DIGEST_LENGTH, '\0');
    CHECK(SHA256(openssl::bytes_of(data), data.size(), writable(out)) != nullptr);
    return out;
  }

  std::string hmac_sha1(const std::string& key, const std::string& message) const override {
    std::string out(SHA_DIGEST_LENGTH, '\0');
    CHECK(HMAC(EVP_sha1(), key.data(), static_cast<int>(key.size()), openssl::bytes_of(message),
               message.size(), writable(out), nullptr) != nullptr);
    return out;
  }

  Result<KeyPair> create_certificate(const std::set<std::string>& addresses, WallTime now,
                                     WallTime expires) const override {
    using namespace openssl;
    const Key key = new_key();
    // The earlier start allows for clocks that are behind.
    const Cert leaf = new_certificate(key.get(), seconds_of(now - 24h), seconds_of(expires));
    if (!leaf) return openssl_error("create certificate");
    std::string names = "DNS:localhost,IP:127.0.0.1,IP:::1";
    for (const std::string& address : addresses)
      if (is_ip(address)) names += ",IP:" + address;
    add_name(X509_get_subject_name(leaf.get()), "CN", "Panal web UI");
    X509_set_issuer_name(leaf.get(), X509_get_subject_name(leaf.get()));
    add_extension(leaf.get(), leaf.get(), NID_basic_constraints, "critical,CA:FALSE");
    add_extension(leaf.get(), leaf.get(), NID_ext_key_usage, "serverAuth");
    add_extension(leaf.get(), leaf.get(), NID_subject_alt_name, names.c_str());
    if (!X509_sign(leaf.get(), key.get(), EVP_sha256())) return openssl_error("sign certificate");
    return KeyPair{pem(leaf.get()), pem(key.get())};
  }

  std::string fingerprint(const std::string& certificate) const override {
    const openssl::Cert parsed = openssl::read_certificate(certificate);
    const std::string digits = parsed ? upper(openssl::fingerprint_of(parsed.get())) : "";
    std::vector<std::string> pairs;
    for (size_t i = 0; i < digits.size(); i += 2) pairs.push_back(digits.substr(i, 2));
    return join(pairs, ":");
  }

 private:
  static unsigned char* writable(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }
};

}  // namespace

std::unique_ptr<LoginCrypto> make_openssl_login_crypto() { return std::make_unique<OpensslLoginCrypto>(); }

}  // namespace panal
