// Validates the CA configuration of `docker swarm init`, `update` and `ca`, and applies it to the cluster
// settings. The rules and error messages are Docker's. These functions do no I/O.
#pragma once
#include <vector>

#include "io/crypto.h"
#include "model/cluster.h"

namespace panal {

struct CaConfig {
  KeyPair root;                      // The user's root. An external CA may hold the key.
  std::vector<ExternalCa> external;  // Replaces the current list.
  bool generate_root = false;        // Rotate to a generated root.
};

// Splits a PEM bundle into its certificates.
std::vector<std::string> split_certificates(const std::string& text);

// Validates the configuration and returns it with its certificates in canonical PEM form.
Result<CaConfig> normalize_ca_config(Crypto& crypto, CaConfig config, WallTime now);

// A root whose private key the swarm does not have. An external CA must be reachable for it.
struct ExternalRoot {
  std::string certificate, name;  // The name is "current", "next" or "desired".
};
// Returns the roots whose external CAs must be checked before `config` is accepted: a requested root without
// a key or, if only the list of external CAs changes, the swarm's own roots without a key.
std::vector<ExternalRoot> required_external_roots(const ClusterSettings& settings, const CaConfig& config);

// Returns the URLs of the external CAs that sign with this root.
std::vector<std::string> external_ca_urls(const std::vector<ExternalCa>& external,
                                          const std::string& certificate, const ClusterSettings& settings);

// Writes a validated configuration to the settings, which may start, replace or cancel a root rotation.
// `serial` distinguishes a generated root from earlier ones.
Result<> update_ca_settings(Crypto& crypto, const CaConfig& config, const std::string& serial,
                            ClusterSettings& settings);

// Makes the next root the signer. Every node must already trust it.
void promote_next_root(ClusterSettings& settings);

}  // namespace panal
