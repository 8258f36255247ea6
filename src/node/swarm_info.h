// What the engine's own pages say of the swarm. Null: this node is in none.
#pragma once
#include <string>

#include "base/json.h"

namespace panal {

class SwarmNode;

/// The Swarm header of /_ping: "inactive", "active/manager", "active/worker", "locked", "pending".
std::string swarm_state(const SwarmNode* swarm);
/// TLSInfo of the cluster and of its nodes. The node is a manager.
Json tls_info(const SwarmNode& swarm);
/// Warnings about the managers, for /info. Only a manager has any.
std::vector<std::string> swarm_warnings(const SwarmNode* swarm);
/// The Swarm block of /info.
Json swarm_info(const SwarmNode* swarm);

/// How soon managers notice that their leader is gone.
constexpr uint32_t kElectionMs = 700, kHeartbeatMs = 40;

struct ClusterSettings;

/// Raft's settings in Swarm's terms, as inspect shows them.
struct RaftSetting {
  int64_t value = 0;  // the default
  // Where a user's value is stored; 0 there means the default. Null: the setting has no effect on Panal.
  uint32_t ClusterSettings::* field = nullptr;
};
const std::map<std::string, RaftSetting>& raft_settings();

}  // namespace panal
