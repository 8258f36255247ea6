// The cluster's certificate authority. PEM in, PEM out. Subjects as SwarmKit's: CN=node id,
// OU=swarm-manager|swarm-worker, O=cluster.
#pragma once
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace panal {

struct KeyPair {
  std::string certificate, key;
};

class Crypto {
 public:
  virtual ~Crypto() = default;
  /// `number` sets it apart from earlier ones of the same swarm; the first has none.
  virtual Result<KeyPair> create_ca(const std::string& serial_number) = 0;
  /// A request for a certificate, and its key: a fresh one of P-256 where none is given.
  virtual Result<KeyPair> create_csr(const std::string& key) = 0;
  /// Whether who made the request has the key of the certificate.
  virtual bool csr_matches_certificate(const std::string& csr, const std::string& certificate) = 0;
  virtual Result<std::string> sign(const std::string& csr, const KeyPair& ca, const std::string& node_id,
                                   const std::string& role, const std::string& cluster, WallTime now,
                                   Duration validity) = 0;
  /// SHA-256 of the certificate's DER, hex.
  virtual Result<std::string> fingerprint(const std::string& certificate) = 0;
  /// {CN, role, O} of a certificate.
  struct Subject {
    std::string node_id, role, cluster;
    WallTime issued, expires;
  };
  virtual Result<Subject> subject(const std::string& certificate) = 0;
  /// Of several certificates in one text the one that has signed `certificate`.
  virtual Result<std::string> find_issuer(const std::string& certificate, const std::string& ca_bundle) = 0;
  /// What Docker shows of the issuer: subject and public key of a certificate, DER.
  struct IssuerInfo {
    std::string subject, public_key;
  };
  virtual Result<IssuerInfo> issuer_info(const std::string& certificate) = 0;
  /// An authority that users bring, as their files hold it; without a key where somebody else keeps that.
  /// Returned in the form that create_ca() gives. Refused, with the cause: what cannot sign for a swarm.
  virtual Result<KeyPair> parse_ca(const std::string& certificate, const std::string& key) = 0;
};

}  // namespace panal
