// What the leader's side of backups and restores works with. All of it lives as long as the daemon.
#pragma once
#include "node/object_store.h"
#include "recovery/backups/progress.h"
#include "recovery/backups/settings.h"
#include "recovery/node/backup_nodes.h"
#include "recovery/storage/archive.h"

namespace panal {

struct BackupContext {
  Loop& loop;
  Entropy& entropy;
  SwarmNode& swarm;
  ObjectStore& objects;
  BackupNodes& nodes;
  BackupProgress& progress;
  const BackupEngine& engine;
  std::string hostname;
  std::function<void(const BackupAttempt&)> on_attempt = nullptr;

  BackupArchive open(const BackupSettings& settings, Cancel cancel) const;
  // Makes the archive's list show the backups as a swarm with these settings sees them.
  void annotate(const BackupSettings& settings, BackupArchive& archive) const;
};

// A value of BackupState::activity, which managers of different releases compare.
inline const std::string kExpiryActivity = "expiring old backups";

// Returns the state of the current target. Only the requests outlast a change of the target.
inline BackupState read_backup_state(const ObjectTable& objects, const std::string& target) {
  // The backups go on without their state. It may have had a failed check, which must still prevent expiry.
  BackupState state = read_stored<BackupState>(objects).value_or(
      BackupState{.target = target, .check_error = "its stored result cannot be read"});
  if (state.target == target) return state;
  return {.target = target,
          .served_backup = state.served_backup,
          .served_check = state.served_check,
          .served_removal = state.served_removal};
}

// Without its decisions, a backup only keeps more.
inline std::vector<ItemDecision> read_decisions(const ObjectStore& objects) {
  return objects.get<BackupDecisions>().value_or(BackupDecisions{}).items;
}

inline void add_decisions(ObjectEdit& edit, const std::vector<ItemDecision>& added) {
  BackupDecisions decisions = edit.get<BackupDecisions>().value_or(BackupDecisions{});
  decisions.items.insert(decisions.items.end(), added.begin(), added.end());
  if (!added.empty()) edit.put(decisions);
}

// Reports what the leader is doing, for the status.
using ReportActivity = std::function<void(std::string)>;

}  // namespace panal
