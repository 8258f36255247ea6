#include "migration/protocol.h"

#include <map>

namespace panal::migration {

TEST_CASE("migration protocol: the steps and the states keep their released names") {
  using enum Step;
  const std::map<Step, std::string_view> steps = {{kStatus, "status"},
                                                  {kLock, "lock"},
                                                  {kExamine, "examine"},
                                                  {kListPurgeRisks, "list-purge-risks"},
                                                  {kListRemovalEffects, "list-removal-effects"},
                                                  {kPrepare, "prepare"},
                                                  {kArm, "arm"},
                                                  {kStopContainers, "stop-containers"},
                                                  {kHasStaticOverlayAddress, "has-static-overlay-address"},
                                                  {kSwitchEngines, "switch-engines"},
                                                  {kCreateSwarm, "create-swarm"},
                                                  {kJoinSwarm, "join-swarm"},
                                                  {kCreateServices, "create-services"},
                                                  {kStartContainers, "start-containers"},
                                                  {kVerify, "verify"},
                                                  {kCommit, "commit"},
                                                  {kListChanges, "list-changes"},
                                                  {kListLeftBehind, "list-left-behind"},
                                                  {kFinish, "finish"},
                                                  {kFollow, "follow"},
                                                  {kDecideRollback, "decide-rollback"},
                                                  {kLeavePanal, "leave-panal"},
                                                  {kStartDocker, "start-docker"},
                                                  {kResumeSwarm, "resume-swarm"},
                                                  {kCompleteRollback, "complete-rollback"},
                                                  {kVerifyRollback, "verify-rollback"},
                                                  {kCanReturnToPanal, "can-return-to-panal"},
                                                  {kDecideReturnToPanal, "decide-return-to-panal"},
                                                  {kReturnToPanal, "return-to-panal"}};
  for (const auto& [step, name] : steps) CHECK((name_of(step) == name && parse_step(name) == step));
  CHECK((parse_step("later") == kUnknown));

  CHECK((parse_migration_state("docker") == MigrationState::kDocker));
  CHECK((parse_migration_state("migrated") == MigrationState::kMigrated));
  CHECK((parse_migration_state("finished") == MigrationState::kFinished));
  CHECK((name_of(parse_migration_state("later")) == "interrupted"));
}

}  // namespace panal::migration
