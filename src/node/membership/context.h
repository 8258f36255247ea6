// What the components of a SwarmMember share. They run on the event loop's thread, from their construction
// until `stop` is cancelled, and never start again.
#pragma once
#include "io/entropy.h"
#include "io/host_network.h"
#include "io/loop.h"
#include "node/membership/identity.h"

namespace panal {

struct MemberContext {
  Loop& loop;
  Entropy& entropy;
  Crypto& crypto;
  Transport& transport;  // Carries the RPCs, with either kind of swarm transport.
  HostNetwork& network;
  const std::shared_ptr<DurableFiles>& files;
  Vault& vault;
  const std::string& dir;  // The swarm directory.
  NodeIdentity& identity;
  Scope& background;  // Shared, because the work of one component can start that of another.
  CancelToken& stop;
  Scope& node_background;  // For work that may outlive the member, and so must not refer to it.

  const Membership& membership() const { return identity.membership(); }
  // Works like HostNetwork::resolve(), but fails as soon as the member stops, because a lookup may hang.
  Task<Result<std::vector<std::string>>> resolve(std::string name) const;
};

}  // namespace panal
