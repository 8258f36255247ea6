// The X.509 operations of the swarm's CA. All certificates, keys and CSRs are PEM text. Subjects have
// SwarmKit's form: CN is the node ID, OU is swarm-manager or swarm-worker, and O is the cluster ID.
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
  // `serial_number` distinguishes the subject from that of the swarm's earlier CAs. It is empty for the first
  // CA.
  virtual Result<KeyPair> create_ca(const std::string& serial_number) = 0;
  // Returns a CSR and its key. If `key` is empty, it generates a P-256 key.
  virtual Result<KeyPair> create_csr(const std::string& key) = 0;
  // Returns whether the CSR was signed with the certificate's key. This authenticates a node that renews an
  // expired certificate.
  virtual bool csr_matches_certificate(const std::string& csr, const std::string& certificate) = 0;
  // Issues a node certificate for the public key in `csr`. `role` is "manager" or "worker".
  virtual Result<std::string> sign(const std::string& csr, const KeyPair& ca, const std::string& node_id,
                                   const std::string& role, const std::string& cluster, WallTime now,
                                   Duration validity) = 0;
  // Returns the SHA-256 of the certificate's DER encoding, in hex.
  virtual Result<std::string> fingerprint(const std::string& certificate) = 0;
  // The subject and validity period of a certificate.
  struct Subject {
    std::string node_id, role, cluster;
    WallTime issued, expires;
  };
  virtual Result<Subject> subject(const std::string& certificate) = 0;
  // Returns the certificate in `ca_bundle` that signed `certificate`. It fails if there is none, so callers
  // also use it to verify that the swarm issued a certificate.
  virtual Result<std::string> find_issuer(const std::string& certificate, const std::string& ca_bundle) = 0;
  // The subject and public key of a CA certificate in DER, which the API shows as TLSInfo.
  struct IssuerInfo {
    std::string subject, public_key;
  };
  virtual Result<IssuerInfo> issuer_info(const std::string& certificate) = 0;
  // Validates a user-supplied CA and returns it in the form of create_ca(). `key` is empty for an external
  // CA. The error explains why a CA cannot sign for a swarm.
  virtual Result<KeyPair> parse_ca(const std::string& certificate, const std::string& key) = 0;

  // Returns the signature of `message` with a node's private key, as raw bytes. LAN discovery signs its
  // datagrams with it.
  virtual Result<std::string> sign_message(const std::string& key, const std::string& message) = 0;
  // Returns whether the certificate's key has signed `message`. It does not verify the certificate.
  virtual bool verify_message(const std::string& certificate, const std::string& message,
                              const std::string& signature) = 0;
};

}  // namespace panal
