// Certificates without mathematics: who signed what is written in them, and nobody in this world lies. They
// end and are refused by the same rules as real ones.
#pragma once
#include "io/crypto.h"
#include "io/entropy.h"

namespace panal::sim {

struct SimCertificate {
  std::string key, issuer;  // of whom it is, and of who signed it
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

 private:
  Entropy& entropy_;
};

/// As a TLS handshake decides: the other side's certificate is of an authority that is trusted, and of now;
/// whose own one has ended, or who forgives it, does not look at that.
Result<> check_certificate(const SimCertificate& presented, const SimCertificate& own,
                           const std::vector<SimCertificate>& trusted_cas, WallTime now, bool accept_expired);

}  // namespace panal::sim
