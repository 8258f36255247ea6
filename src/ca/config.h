// What users want of the swarm's certificate authority, and what that makes of its settings: by Docker's
// rules, in its words. The steps that follow are in node/cluster/authority.cc. Pure.
#pragma once
#include <vector>

#include "io/crypto.h"
#include "model/cluster.h"

namespace panal {

struct AuthorityWish {
  KeyPair own;                       // the user's; the key may be with one of `external`
  std::vector<ExternalCa> external;  // all there are to be
  bool fresh = false;                // another one of the swarm's own making
};

/// The certificates of a PEM text, one by one.
std::vector<std::string> single_certificates(const std::string& text);

/// The wish with its certificates in the swarm's own form, or why it cannot be.
Result<AuthorityWish> check_wish(Crypto& crypto, AuthorityWish wish, WallTime now);

/// A certificate whose key is not in the swarm: one of the external authorities must answer for it.
struct KeyElsewhere {
  std::string certificate, name;  // "current", "next", "desired"
};
std::vector<KeyElsewhere> must_answer(const ClusterSettings& settings, const AuthorityWish& wish);

/// Where those are reached that sign for this certificate of the swarm.
std::vector<std::string> urls_for(const std::vector<ExternalCa>& external, const std::string& certificate,
                                  const ClusterSettings& settings);

/// Writes a checked wish into the settings: from there on the swarm changes its authority, if it has to.
/// `number` sets an authority of the swarm's own making apart from earlier ones.
Result<> take_wish(Crypto& crypto, const AuthorityWish& wish, const std::string& number,
                   ClusterSettings& settings);

/// Every node trusts the next authority: it signs from now on.
void let_next_sign(ClusterSettings& settings);

}  // namespace panal
