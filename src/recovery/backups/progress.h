// What the leader's backup or check is doing right now. It changes with every item, so it stays in memory,
// and other managers ask the leader for it. BackupState::activity has only the job's phase.
#pragma once
#include "node/swarm_node.h"

namespace panal {

// Must live as long as the transport.
class BackupProgress {
 public:
  explicit BackupProgress(SwarmNode& swarm);

  void report(std::string activity) { activity_ = std::move(activity); }
  // Returns an empty string if the leader is idle or does not respond.
  Task<std::string> leader_activity();

 private:
  Task<Result<std::string>> on_request() const { co_return activity_; }

  SwarmNode& swarm_;
  std::string activity_;
};

}  // namespace panal
