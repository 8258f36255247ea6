// Certificates without cryptography: each states its issuer in plain text. They expire and are verified by
// the same rules as real certificates.
#pragma once
#include "io/crypto.h"
#include "io/entropy.h"

namespace panal::sim {

struct SimCertificate {
  std::string key, issuer;  // The key IDs of the subject and the issuer.
  std::string node_id, role, cluster;
  WallTime issued, expires;

  static std::optional<SimCertificate> read(const std::string& pem);
  static std::vector<SimCertificate> read_all(const std::string& pem);
  std::string text() const;
};

class SimCrypto final : public Crypto {
 public:
  explicit SimCrypto(Entropy& entropy) : entropy_(entropy) {}

  Result<KeyPair> create_ca(const std::string& serial) override;
  Result<KeyPair> create_csr(const std::string& key) override;
  bool csr_matches_certificate(const std::string& csr, const std::string& certificate) override;
  Result<std::string> sign(const std::string& csr, const KeyPair& ca, const std::string& node_id,
                           const std::string& role, const std::string& cluster, WallTime now,
                           Duration validity) override;
  Result<std::string> fingerprint(const std::string& certificate) override;
  Result<Subject> subject(const std::string& certificate) override;
  Result<std::string> find_issuer(const std::string& certificate, const std::string& trusted_cas) override;
  Result<IssuerInfo> issuer_info(const std::string& certificate) override;
  Result<KeyPair> parse_ca(const std::string& certificate, const std::string& key) override;
  Result<std::string> sign_message(const std::string& key, const std::string& message) override;
  bool verify_message(const std::string& certificate, const std::string& message,
                      const std::string& signature) override;

 private:
  Entropy& entropy_;
};

// Verifies a peer's certificate like the TLS handshake. The issuer must be trusted. The expiry is ignored if
// the verifier's own certificate has expired or `accept_expired` is set.
Result<> check_certificate(const SimCertificate& presented, const SimCertificate& own,
                           const std::vector<SimCertificate>& trusted_cas, WallTime now, bool accept_expired);

}  // namespace panal::sim
