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

  const Membership& membership() const { return identity.membership(); }
};

}  // namespace panal
