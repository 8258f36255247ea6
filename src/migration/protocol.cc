#include "migration/protocol.h"

#include "model/enum_names.h"

namespace panal::migration {

static constexpr auto kStepNames = std::to_array<std::string_view>({"",
                                                                    "status",
                                                                    "lock",
                                                                    "examine",
                                                                    "list-purge-risks",
                                                                    "list-removal-effects",
                                                                    "prepare",
                                                                    "arm",
                                                                    "stop-containers",
                                                                    "has-static-overlay-address",
                                                                    "switch-engines",
                                                                    "create-swarm",
                                                                    "join-swarm",
                                                                    "create-services",
                                                                    "start-containers",
                                                                    "verify",
                                                                    "commit",
                                                                    "list-changes",
                                                                    "list-left-behind",
                                                                    "finish",
                                                                    "follow",
                                                                    "decide-rollback",
                                                                    "leave-panal",
                                                                    "start-docker",
                                                                    "resume-swarm",
                                                                    "complete-rollback",
                                                                    "verify-rollback",
                                                                    "can-return-to-panal",
                                                                    "decide-return-to-panal",
                                                                    "return-to-panal"});
static_assert(kStepNames.size() == static_cast<size_t>(Step::kReturnToPanal) + 1);
static constexpr auto kMigrationStateNames =
    std::to_array<std::string_view>({"interrupted", "docker", "migrated", "finished"});

std::string_view name_of(Step step) { return kStepNames.at(static_cast<size_t>(step)); }

Step parse_step(std::string_view name) {
  Step step{};
  return find_enum(kStepNames, name, step) ? step : Step::kUnknown;
}

std::string_view name_of(MigrationState state) { return kMigrationStateNames.at(static_cast<size_t>(state)); }

MigrationState parse_migration_state(std::string_view name) {
  MigrationState state{};
  return find_enum(kMigrationStateNames, name, state) ? state : MigrationState::kInterrupted;
}

}  // namespace panal::migration
