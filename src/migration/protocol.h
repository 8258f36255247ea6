// The steps that the command requests from an agent, and the states that an agent reports. Their names are
// part of the protocol, because the command and an installed agent may be of different releases.
#pragma once
#include <string_view>

namespace panal::migration {

enum class Step {
  kUnknown,  // A later release has sent it.
  // These need no journal.
  kStatus,
  kLock,
  kExamine,
  kListPurgeRisks,
  kListRemovalEffects,
  // The cutover, after kExamine.
  kPrepare,
  kArm,
  kStopContainers,
  kHasStaticOverlayAddress,
  kSwitchEngines,
  kCreateSwarm,
  kJoinSwarm,
  kCreateServices,
  kStartContainers,
  kVerify,
  // A migrated node.
  kCommit,
  kListChanges,
  kListLeftBehind,
  kFinish,
  kFollow,
  // The rollback, and the return to Panal if it fails.
  kDecideRollback,
  kLeavePanal,
  kStartDocker,
  kResumeSwarm,
  kCompleteRollback,
  kVerifyRollback,
  kCanReturnToPanal,
  kDecideReturnToPanal,
  kReturnToPanal,
};
std::string_view name_of(Step step);
Step parse_step(std::string_view name);

enum class MigrationState {
  kInterrupted,  // A migration or a rollback has not ended. An unknown state counts as this one.
  kDocker,
  kMigrated,  // Panal serves, and a rollback is possible.
  kFinished,
};
std::string_view name_of(MigrationState state);
MigrationState parse_migration_state(std::string_view name);

}  // namespace panal::migration
