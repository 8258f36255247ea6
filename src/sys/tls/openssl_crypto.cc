#include "sys/tls/openssl_crypto.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include "sys/tls/openssl_objects.h"

namespace panal {
namespace {

using namespace openssl;

constexpr Duration kBackdate = 1h;  // Allows for clock skew between nodes.
constexpr Duration kSwarmCaValidity = 20 * 365 * 24h;

std::unexpected<Error> invalid_ca(std::string reason) {
  ERR_clear_error();
  return fail(Code::kInvalid, std::move(reason));
}

class OpensslCrypto final : public Crypto {
 public:
  Result<KeyPair> create_ca(const std::string& serial_number) override {
    const Key key = new_key();
    const WallTime now = std::chrono::system_clock::now();
    const Cert cert =
        new_certificate(key.get(), seconds_of(now - kBackdate), seconds_of(now + kSwarmCaValidity));
    if (!cert) return openssl_error("create CA");
    add_name(X509_get_subject_name(cert.get()), "CN", "swarm-ca");
    if (!serial_number.empty()) add_name(X509_get_subject_name(cert.get()), "serialNumber", serial_number);
    X509_set_issuer_name(cert.get(), X509_get_subject_name(cert.get()));
    add_extension(cert.get(), cert.get(), NID_basic_constraints, "critical,CA:TRUE");
    add_extension(cert.get(), cert.get(), NID_key_usage, "critical,keyCertSign,cRLSign");
    add_extension(cert.get(), cert.get(), NID_subject_key_identifier, "hash");
    if (!X509_sign(cert.get(), key.get(), EVP_sha256())) return openssl_error("sign CA");
    return KeyPair{pem(cert.get()), pem(key.get())};
  }

  Result<KeyPair> create_csr(const std::string& given) override {
    const Key key = given.empty() ? new_key() : read_private_key(given);
    const Request request(X509_REQ_new());
    if (!key || !request) return openssl_error("create certificate request");
    X509_REQ_set_pubkey(request.get(), key.get());
    if (!X509_REQ_sign(request.get(), key.get(), EVP_sha256()))
      return openssl_error("sign certificate request");
    Bio out(BIO_new(BIO_s_mem()));
    PEM_write_bio_X509_REQ(out.get(), request.get());
    return KeyPair{text_of(out.get()), pem(key.get())};
  }

  Result<std::string> sign(const std::string& request_pem, const KeyPair& ca, const std::string& node_id,
                           const std::string& role, const std::string& cluster, WallTime now,
                           Duration validity) override {
    const Request request(PEM_read_bio_X509_REQ(memory_bio(request_pem).get(), nullptr, nullptr, nullptr));
    if (!request) return openssl_error("certificate request");
    EVP_PKEY* public_key = X509_REQ_get0_pubkey(request.get());
    if (!public_key || X509_REQ_verify(request.get(), public_key) != 1)
      return openssl_error("certificate request");
    if (!cached_ca_ || cached_ca_->text.key != ca.key || cached_ca_->text.certificate != ca.certificate)
      cached_ca_ = std::make_unique<ParsedCa>(ca);
    const Cert& issuer = cached_ca_->certificate;
    const Key& issuer_key = cached_ca_->key;
    const Cert cert =
        new_certificate(public_key, seconds_of(now - kBackdate), seconds_of(now) + validity / 1s);
    if (!issuer || !issuer_key || !cert) return openssl_error("sign certificate");
    // The subject is the node's identity, as in SwarmKit: O is the cluster, OU the role and CN the node ID.
    X509_NAME* name = X509_get_subject_name(cert.get());
    add_name(name, "O", cluster);
    add_name(name, "OU", "swarm-" + role);
    add_name(name, "CN", node_id);
    X509_set_issuer_name(cert.get(), X509_get_subject_name(issuer.get()));
    add_extension(cert.get(), issuer.get(), NID_basic_constraints, "critical,CA:FALSE");
    add_extension(cert.get(), issuer.get(), NID_key_usage, "critical,digitalSignature,keyEncipherment");
    add_extension(cert.get(), issuer.get(), NID_ext_key_usage, "serverAuth,clientAuth");
    add_extension(cert.get(), issuer.get(), NID_subject_alt_name,
                  ("DNS:" + node_id + ",DNS:swarm-" + role).c_str());
    if (!X509_sign(cert.get(), issuer_key.get(), digest_for(issuer_key.get())))
      return openssl_error("sign certificate");
    return pem(cert.get());
  }

  bool csr_matches_certificate(const std::string& request_pem, const std::string& certificate) override {
    const Request request(PEM_read_bio_X509_REQ(memory_bio(request_pem).get(), nullptr, nullptr, nullptr));
    const Cert cert = read_certificate(certificate);
    EVP_PKEY* key = request ? X509_REQ_get0_pubkey(request.get()) : nullptr;
    const bool same = key && cert && EVP_PKEY_eq(key, X509_get0_pubkey(cert.get())) == 1 &&
                      X509_REQ_verify(request.get(), key) == 1;
    ERR_clear_error();
    return same;
  }

  Result<std::string> fingerprint(const std::string& certificate) override {
    const Cert cert = read_certificate(certificate);
    if (!cert) return openssl_error("certificate");
    return fingerprint_of(cert.get());
  }

  Result<std::string> find_issuer(const std::string& certificate, const std::string& ca_bundle) override {
    const Cert leaf = read_certificate(certificate);
    const Bio all = memory_bio(ca_bundle);
    while (leaf) {
      const Cert next(PEM_read_bio_X509(all.get(), nullptr, nullptr, nullptr));
      if (!next) break;
      if (X509_verify(leaf.get(), X509_get0_pubkey(next.get())) == 1) return pem(next.get());
    }
    ERR_clear_error();
    return fail(Code::kInvalid, "the node's certificate was not issued by any of the swarm's CAs");
  }

  Result<std::string> sign_message(const std::string& key_pem, const std::string& message) override {
    return sign_with(read_private_key(key_pem).get(), message);
  }

  bool verify_message(const std::string& certificate, const std::string& message,
                      const std::string& signature) override {
    const Cert cert = read_certificate(certificate);
    EVP_PKEY* key = cert ? X509_get0_pubkey(cert.get()) : nullptr;
    const DigestContext context(EVP_MD_CTX_new());
    const bool is_valid = key && context &&
                          EVP_DigestVerifyInit(context.get(), nullptr, digest_for(key), nullptr, key) == 1 &&
                          EVP_DigestVerify(context.get(), bytes_of(signature), signature.size(),
                                           bytes_of(message), message.size()) == 1;
    ERR_clear_error();
    return is_valid;
  }

  Result<IssuerInfo> issuer_info(const std::string& certificate) override {
    const Cert cert = read_certificate(certificate);
    if (!cert) return openssl_error("certificate");
    const auto der = [](int size, unsigned char* bytes) {
      std::string out(reinterpret_cast<const char*>(bytes), size > 0 ? static_cast<size_t>(size) : 0);
      OPENSSL_free(bytes);
      return out;
    };
    unsigned char *subject = nullptr, *key = nullptr;
    const int subject_size = i2d_X509_NAME(X509_get_subject_name(cert.get()), &subject);
    const int key_size = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(cert.get()), &key);
    return IssuerInfo{der(subject_size, subject), der(key_size, key)};
  }

  Result<KeyPair> parse_ca(const std::string& certificate, const std::string& key) override {
    const std::string given = sanitize_pem(certificate);
    const Bio text = memory_bio(given);
    const Cert cert(PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr));
    if (!cert) return invalid_ca("the CA certificate cannot be read: it must be in PEM format");
    if (Cert(PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr)))
      return invalid_ca("the desired CA certificate cannot contain multiple certificates");
    ERR_clear_error();  // The search for a second certificate left an error.
    if (X509_check_ca(cert.get()) == 0 || !(X509_get_key_usage(cert.get()) & KU_KEY_CERT_SIGN))
      return invalid_ca("the certificate is not a CA certificate, so it cannot sign other certificates");
    if (key.empty()) return KeyPair{pem(cert.get()), ""};
    // OpenSSL calls this only for an encrypted key. Its default callback would prompt on the terminal.
    bool locked = false;
    const auto on_passphrase = [](char*, int, int, void* requested) {
      *static_cast<bool*>(requested) = true;
      return -1;
    };
    const Key k(
        PEM_read_bio_PrivateKey(memory_bio(sanitize_pem(key)).get(), nullptr, on_passphrase, &locked));
    if (locked) return invalid_ca("the CA key is protected by a passphrase: remove it first");
    if (!k) return invalid_ca("the CA key cannot be read: it must be in PEM format");
    if (X509_check_private_key(cert.get(), k.get()) != 1)
      return invalid_ca("certificate key mismatch: the CA key does not belong to the CA certificate");
    return KeyPair{pem(cert.get()), pem(k.get())};
  }

  Result<Subject> subject(const std::string& certificate) override {
    const Cert cert = read_certificate(certificate);
    if (!cert) return openssl_error("certificate");
    const auto part = [&](int nid) { return name_part(cert.get(), nid); };
    Subject s{part(NID_commonName), part(NID_organizationalUnitName), part(NID_organizationName), {}, {}};
    if (s.role.starts_with("swarm-")) s.role = s.role.substr(6);
    const WallTime from = time_of(X509_get0_notBefore(cert.get()));
    s.expires = time_of(X509_get0_notAfter(cert.get()));
    // sign() backdates a certificate, so the time of issue is that much later than notBefore. If this is past
    // the expiry, the certificate is a short-lived one from an external CA, and notBefore is used instead.
    const WallTime signed_at = from + kBackdate;
    s.issued = signed_at < s.expires ? signed_at : from;
    return s;
  }

 private:
  // Parsing a key takes ten times as long as signing with it, and thousands of nodes may join at once.
  struct ParsedCa {
    explicit ParsedCa(const KeyPair& ca)
        : text(ca), certificate(read_certificate(ca.certificate)), key(read_private_key(ca.key)) {}
    const KeyPair text;
    const Cert certificate;
    const Key key;
  };
  std::unique_ptr<ParsedCa> cached_ca_;  // The CA that signed last.
};

}  // namespace

std::unique_ptr<Crypto> make_openssl_crypto() { return std::make_unique<OpensslCrypto>(); }

}  // namespace panal
