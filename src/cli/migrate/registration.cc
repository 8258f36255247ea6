// Registers the `migrate` commands and their flags.
#include "cli/command/tables.h"
#include "cli/migrate/commands.h"

namespace panal::cli {

namespace {

constexpr Flag kMigrateSshFlags[] = {
    {"node", 0, FlagType::kStringList,
     "SSH destination of a node, as NAME=[USER@]HOST (default: its address in the swarm)"},
    {"ssh", 0, FlagType::kString, "User for SSH connections to the other nodes"},
};
constexpr Flag kMigrateFlags[] = {
    {"data-root", 0, FlagType::kString,
     "Directory for Panal's data (default: one on the file system of Docker's volumes)"},
    {"dry-run", 0, FlagType::kBool,
     "Report what would move and what blocks the migration, and change nothing"},
    {"force", 'f', FlagType::kBool, "Do not ask for confirmation"},
    {"release", 0, FlagType::kStringList,
     "Archive of Panal for nodes of another architecture, or a directory of archives"},
    {"secret", 0, FlagType::kStringList, "Content of a templated secret, as NAME=FILE"},
    {"skip", 0, FlagType::kStringList,
     "Leave an object behind, as NAME or KIND/NAME, or accept the blockers about a file, as its path"},
    {"timeout", 0, FlagType::kDuration, "Time to wait for containers and services before rolling back", "5m"},
};
constexpr Flag kMigrateBackFlags[] = {
    {"force", 'f', FlagType::kBool, "Roll back even if that reverts changes, or if nodes cannot be reached"},
    {"timeout", 0, FlagType::kDuration, "Time to wait for containers and services to work under Docker",
     "5m"},
    {"unlock-key-file", 0, FlagType::kString,
     "File with the unlock key of Docker's swarm, if Panal has another one"},
    {"use-old-copies", 0, FlagType::kBool,
     "If Panal's data root is lost, return with the volume data that Docker still has"},
};
constexpr Flag kMigrateFinishFlags[] = {
    {"force", 'f', FlagType::kBool,
     "Do not ask for confirmation, and also delete the objects that were skipped"}};

}  // namespace

// The first command that matches wins, so the subcommands come first.
CommandTable migrate_commands() {
  static const Command kCommands[] = {
      {"migrate back",
       "",
       "",
       "Return to Docker after a migration, with the current data of all volumes",
       {kMigrateBackFlags, kMigrateSshFlags},
       migrate::migrate_back},
      {"migrate finish",
       "",
       "",
       "Delete the data that a migration has kept for a return to Docker",
       {kMigrateFinishFlags, kMigrateSshFlags},
       migrate::finish},
      {"migrate",
       "",
       "",
       "Switch this host, or its whole swarm, from Docker to Panal",
       {kMigrateFlags, kMigrateSshFlags},
       migrate::migrate_to_panal},
  };
  return kCommands;
}

}  // namespace panal::cli
