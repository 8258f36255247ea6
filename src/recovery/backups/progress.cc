#include "recovery/backups/progress.h"

namespace panal {

static constexpr const char* kBackupProgressMethod = "/panal.Manager/BackupProgress";
static constexpr Duration kBackupProgressTimeout = 1s;

BackupProgress::BackupProgress(SwarmNode& swarm) : swarm_(swarm) {
  swarm_.transport().serve(kBackupProgressMethod, {"manager"},
                           [this](Peer, std::string) { return on_request(); });
}

Task<std::string> BackupProgress::leader_activity() {
  const ManagerPtr manager = swarm_.manager();
  if (!manager || manager->is_leader()) co_return activity_;
  const std::string leader = manager->leader_address();
  if (leader.empty()) co_return std::string();
  const auto activity =
      co_await swarm_.transport().call(leader, kBackupProgressMethod, "", kBackupProgressTimeout);
  co_return activity.value_or("");
}

}  // namespace panal
