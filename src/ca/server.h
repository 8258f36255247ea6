// The swarm's certificate authority, which runs on every manager. It authenticates nodes that have no valid
// certificate, signs certificates with the root in the cluster settings or through an external CA, and
// validates changes of the CA configuration. It never writes to the store.
#pragma once
#include "ca/config.h"
#include "ca/external_ca.h"
#include "ca/rotation_status.h"
#include "io/entropy.h"
#include "store/store.h"

namespace panal {

class CaServer {
 public:
  CaServer(Loop& loop, Entropy& entropy, Crypto& crypto, HttpClient& http, const NodeCredentials& credentials)
      : loop_(loop), entropy_(entropy), crypto_(crypto), external_(loop, crypto, http, credentials) {}

  // Returns an empty string if the root certificate cannot be read.
  std::string join_token(const ClusterSettings& settings, NodeRole role) const;
  RotationStatus rotation_status(const Store& store) const { return panal::rotation_status(store, crypto_); }
  // Returns the subject and the public key of the root certificate.
  Result<Crypto::IssuerInfo> issuer(const ClusterSettings& settings) const {
    return crypto_.issuer_info(settings.ca_certificate);
  }
  // Returns the role that the secret of a join token grants.
  static Result<NodeRole> authenticate_secret(const ClusterSettings& settings, const std::string& secret);
  // Returns the node ID in a certificate of this swarm, even an expired one, if the CSR proves possession of
  // its key.
  Result<std::string> authenticate_certificate(const ClusterSettings& settings,
                                               const std::string& certificate, const std::string& csr) const;

  Task<Result<std::string>> issue(ClusterSettings settings, std::string csr, std::string node_id,
                                  NodeRole role);

  // Normalizes a requested configuration, and checks that the external CAs it depends on are reachable.
  Task<Result<CaConfig>> validate_config(CaConfig requested, ClusterSettings settings);
  // Applies a validated configuration to `settings`, if the nodes in the store support it.
  Result<> apply_config(const Store& store, const CaConfig& config, ClusterSettings& settings) const;

 private:
  Loop& loop_;
  Entropy& entropy_;
  Crypto& crypto_;
  ExternalCaClient external_;
};

}  // namespace panal
