// What users want of the swarm's certificate authority, and what that makes of its settings: by Docker's
// rules, in its words. The steps that follow are in node/root_rotation.cc. Pure.
#pragma once
#include <vector>

#include "io/crypto.h"
#include "model/cluster.h"

namespace panal {

struct CaConfig {
  KeyPair root;                      // the user's; the key may be with one of `external`
  std::vector<ExternalCa> external;  // all there are to be
  bool generate_root = false;        // another one of the swarm's own making
};

/// The certificates of a PEM text, one by one.
std::vector<std::string> split_certificates(const std::string& text);

/// The wish with its certificates in the swarm's own form, or why it cannot be.
Result<CaConfig> normalize_ca_config(Crypto& crypto, CaConfig config, WallTime now);

/// A certificate whose key is not in the swarm: one of the external authorities must answer for it.
struct ExternalRoot {
  std::string certificate, name;  // "current", "next", "desired"
};
std::vector<ExternalRoot> required_external_roots(const ClusterSettings& settings, const CaConfig& config);

/// Where those are reached that sign for this certificate of the swarm.
std::vector<std::string> external_ca_urls(const std::vector<ExternalCa>& external,
                                          const std::string& certificate, const ClusterSettings& settings);

/// Writes a checked wish into the settings: from there on the swarm changes its authority, if it has to.
/// `number` sets an authority of the swarm's own making apart from earlier ones.
Result<> update_ca_settings(Crypto& crypto, const CaConfig& config, const std::string& serial,
                            ClusterSettings& settings);

/// Every node trusts the next authority: it signs from now on.
void promote_next_root(ClusterSettings& settings);

}  // namespace panal
