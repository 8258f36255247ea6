#include "sys/tls/openssl_web_crypto.h"

#include <openssl/core_names.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/sha.h>

#include "base/text.h"
#include "sys/tls/openssl_objects.h"
#include "sys/tls/pem_bundle.h"

namespace panal {
namespace {

using namespace openssl;

constexpr int kCoordinateBytes = 32;  // of P-256
constexpr size_t kMaxCommonNameBytes = 64;
constexpr Duration kIngressCaValidity = 20 * 365 * 24h;
constexpr Duration kIngressCaBackdate = 24h;  // Allows for clients whose clocks are behind.

using BigNumber = std::unique_ptr<BIGNUM, Free<BIGNUM, BN_free>>;

unsigned char* writable_bytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

// Returns a P-256 number as 32 big-endian bytes.
std::string coordinate_bytes(const BIGNUM* number) {
  std::string out(kCoordinateBytes, '\0');
  BN_bn2binpad(number, writable_bytes(out), kCoordinateBytes);
  return out;
}

// Returns the subjectAltName value for `host`, and fails if it has characters that a DNS name cannot have.
// The host becomes part of a value in OpenSSL's configuration syntax, in which a comma adds a name.
Result<std::string> alternative_name(const std::string& host) {
  if (host.empty() || host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.*") != std::string::npos)
    return fail(Code::kInvalid, "the host is not a DNS name");
  return "DNS:" + host;
}

class OpensslWebCrypto final : public WebCrypto {
 public:
  Result<std::string> create_key() override {
    const Key key = new_key();
    if (!key) return openssl_error("create key");
    return pem(key.get());
  }

  Result<KeyPair> create_ca(WallTime now) override {
    const Key key = new_key();
    const Cert ca = new_certificate(key.get(), seconds_of(now - kIngressCaBackdate),
                                    seconds_of(now + kIngressCaValidity));
    std::string suffix(4, '\0');
    if (!ca || RAND_bytes(writable_bytes(suffix), static_cast<int>(suffix.size())) != 1)
      return openssl_error("create CA");
    // The random suffix lets a browser trust several ingress CAs at once.
    add_name(X509_get_subject_name(ca.get()), "CN", "Panal ingress CA " + hex(suffix));
    X509_set_issuer_name(ca.get(), X509_get_subject_name(ca.get()));
    add_extension(ca.get(), ca.get(), NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
    add_extension(ca.get(), ca.get(), NID_key_usage, "critical,keyCertSign,cRLSign");
    add_extension(ca.get(), ca.get(), NID_subject_key_identifier, "hash");
    if (!X509_sign(ca.get(), key.get(), EVP_sha256())) return openssl_error("sign CA");
    return KeyPair{pem(ca.get()), pem(key.get())};
  }

  Result<IssuedCertificate> issue(const KeyPair& ca, const std::string& host, WallTime not_before,
                                  WallTime not_after) override {
    TRY(const std::string name, alternative_name(host));
    TRY(EVP_PKEY * ca_key, read_key(ca.key));
    const Cert issuer = read_certificate(ca.certificate);
    const Key key = new_key();
    const Cert leaf = new_certificate(key.get(), seconds_of(not_before), seconds_of(not_after));
    if (!issuer || !leaf) return openssl_error("issue certificate");
    add_name(X509_get_subject_name(leaf.get()), "O", "Panal ingress");
    // A longer host does not fit into a common name. Clients use the alternative name in any case.
    if (host.size() <= kMaxCommonNameBytes) add_name(X509_get_subject_name(leaf.get()), "CN", host);
    X509_set_issuer_name(leaf.get(), X509_get_subject_name(issuer.get()));
    add_extension(leaf.get(), issuer.get(), NID_basic_constraints, "critical,CA:FALSE");
    add_extension(leaf.get(), issuer.get(), NID_key_usage, "critical,digitalSignature");
    add_extension(leaf.get(), issuer.get(), NID_ext_key_usage, "serverAuth");
    add_extension(leaf.get(), issuer.get(), NID_authority_key_identifier, "keyid");
    add_extension(leaf.get(), issuer.get(), NID_subject_alt_name, name.c_str());
    if (!X509_sign(leaf.get(), ca_key, EVP_sha256())) return openssl_error("sign certificate");
    return IssuedCertificate{.chain = pem(leaf.get()),
                             .key = pem(key.get()),
                             .not_before = time_of(X509_get0_notBefore(leaf.get())),
                             .not_after = time_of(X509_get0_notAfter(leaf.get()))};
  }

  // The subject stays empty, because a common name is limited to 64 bytes. The CA takes the host from the
  // subjectAltName extension.
  Result<std::string> create_csr(const std::string& key_pem, const std::string& host) override {
    TRY(const std::string name, alternative_name(host));
    TRY(EVP_PKEY * key, read_key(key_pem));
    const Request request(X509_REQ_new());
    X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, name.c_str());
    STACK_OF(X509_EXTENSION)* extensions = nullptr;
    const bool is_signed = request && extension && X509v3_add_ext(&extensions, extension, -1) &&
                           X509_REQ_add_extensions(request.get(), extensions) == 1 &&
                           X509_REQ_set_pubkey(request.get(), key) == 1 &&
                           X509_REQ_sign(request.get(), key, EVP_sha256()) > 0;
    sk_X509_EXTENSION_pop_free(extensions, X509_EXTENSION_free);
    X509_EXTENSION_free(extension);
    const Bio out(BIO_new(BIO_s_mem()));
    if (!is_signed || i2d_X509_REQ_bio(out.get(), request.get()) != 1)
      return openssl_error("create certificate request");
    return text_of(out.get());
  }

  Result<IssuedCertificate> parse_bundle(const std::string& text, const std::string& host) override {
    return parse_pem_bundle(text, host);
  }
  Result<NamedBundle> parse_named_bundle(const std::string& text) override {
    return parse_named_pem_bundle(text);
  }
  Result<std::string> parse_certificates(const std::string& text) override {
    return parse_pem_certificates(text);
  }

  // Returns the authority key identifier and the serial number of the first certificate in the PEM text.
  Result<CertificateId> certificate_id(const std::string& certificate) override {
    const Cert leaf = read_certificate(certificate);
    const ASN1_OCTET_STRING* authority = leaf ? X509_get0_authority_key_id(leaf.get()) : nullptr;
    if (!authority) return openssl_error("read the authority key identifier");
    const auto content = [](const ASN1_STRING* value) {
      return std::string(reinterpret_cast<const char*>(ASN1_STRING_get0_data(value)),
                         static_cast<size_t>(ASN1_STRING_length(value)));
    };
    // OpenSSL stores the magnitude. DER adds a zero byte where the top bit would make the number negative.
    std::string serial = content(X509_get0_serialNumber(leaf.get()));
    if (serial.empty() || static_cast<uint8_t>(serial.front()) >= 0x80) serial.insert(0, 1, '\0');
    return CertificateId{content(authority), std::move(serial)};
  }

  Result<PublicPoint> public_point(const std::string& key_pem) override {
    TRY(EVP_PKEY * key, read_key(key_pem));
    const auto coordinate = [key](const char* name) -> Result<std::string> {
      BIGNUM* number = nullptr;
      if (EVP_PKEY_get_bn_param(key, name, &number) != 1) return openssl_error("read public key");
      return coordinate_bytes(BigNumber(number).get());
    };
    TRY(std::string x, coordinate(OSSL_PKEY_PARAM_EC_PUB_X));
    TRY(std::string y, coordinate(OSSL_PKEY_PARAM_EC_PUB_Y));
    return PublicPoint{std::move(x), std::move(y)};
  }

  // OpenSSL encodes the signature in DER, whereas ES256 (RFC 7518) is the numbers r and s with 32 bytes each.
  Result<std::string> sign_es256(const std::string& key_pem, const std::string& message) override {
    TRY(EVP_PKEY * key, read_key(key_pem));
    TRY(const std::string der, sign_with(key, message));
    const unsigned char* cursor = bytes_of(der);
    const std::unique_ptr<ECDSA_SIG, Free<ECDSA_SIG, ECDSA_SIG_free>> signature(
        d2i_ECDSA_SIG(nullptr, &cursor, static_cast<long>(der.size())));
    if (!signature) return openssl_error("sign message");
    return coordinate_bytes(ECDSA_SIG_get0_r(signature.get())) +
           coordinate_bytes(ECDSA_SIG_get0_s(signature.get()));
  }

  std::string sha256(const std::string& data) override {
    std::string digest(SHA256_DIGEST_LENGTH, '\0');
    SHA256(bytes_of(data), data.size(), writable_bytes(digest));
    return digest;
  }

  Result<std::string> hmac_sha256(const std::string& key, const std::string& message) override {
    std::string digest(SHA256_DIGEST_LENGTH, '\0');
    if (!HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), bytes_of(message), message.size(),
              writable_bytes(digest), nullptr))
      return openssl_error("compute HMAC");
    return digest;
  }

 private:
  // Parses a PEM private key, and caches the last one because parsing takes ten times as long as signing. The
  // result is valid until the next call.
  Result<EVP_PKEY*> read_key(const std::string& text) {
    if (!last_key_ || text != last_key_text_) {
      last_key_.reset(PEM_read_bio_PrivateKey(memory_bio(text).get(), nullptr, nullptr, nullptr));
      last_key_text_ = text;
    }
    if (!last_key_) return openssl_error("read private key");
    return last_key_.get();
  }

  std::string last_key_text_;
  Key last_key_;
};

}  // namespace

std::unique_ptr<WebCrypto> make_openssl_web_crypto() { return std::make_unique<OpensslWebCrypto>(); }

}  // namespace panal
