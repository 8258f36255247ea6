// Describes the swarm for the /_ping and /info endpoints and for `docker swarm inspect`.
#pragma once
#include <string>

#include "base/json.h"

namespace panal {

class SwarmNode;

// Returns the Swarm header of /_ping: "inactive", "active/manager", "active/worker", "locked" or "pending".
std::string swarm_state(const SwarmNode& swarm);
// Returns the TLSInfo of the cluster and its nodes. The node must be a manager.
Json tls_info(const SwarmNode& swarm);
// Returns the warnings for /info: those about the transport and this node's address, and on a manager also
// those about the swarm's managers.
std::vector<std::string> swarm_warnings(const SwarmNode& swarm);
// Returns the Swarm object of /info.
Json swarm_info(const SwarmNode& swarm);

struct ClusterSettings;

// One Raft setting, as the Docker API reports it.
struct RaftSetting {
  int64_t value = 0;  // The default.
  // The field that stores a user's value, where 0 means the default. Null if the setting has no effect in
  // Panal.
  uint32_t ClusterSettings::* field = nullptr;
};
const std::map<std::string, RaftSetting>& raft_settings();

}  // namespace panal
