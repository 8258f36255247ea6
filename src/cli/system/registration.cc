// Registers the `system` commands and their flags.
#include "cli/command/node_flag.h"
#include "cli/command/tables.h"
#include "cli/system/commands.h"
#include "cli/system/prune.h"
#include "cli/system/setup_scripts.h"

namespace panal::cli {

namespace {

constexpr Flag kFormatFlags[] = {
    {"format", 'f', FlagType::kString, "Output format: json or a Go template (default: text)"}};
constexpr Flag kInspectFlags[] = {
    {"format", 'f', FlagType::kString, "Output format: json or a Go template (default json)"},
    {"size", 's', FlagType::kBool, "Include the disk usage of containers"},
    {"type", 0, FlagType::kString,
     "Search only this type: container, image, network, volume, service, task, node, secret or config"},
};
constexpr Flag kDialFlags[] = {
    {"user", 0, FlagType::kString, "Limit the connection to the rights of this user"}};
constexpr Flag kDiskUsageFlags[] = {
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"verbose", 'v', FlagType::kBool, "List each image, container, volume and build cache entry"},
};
constexpr Flag kEventsFlags[] = {
    {"filter", 'f', FlagType::kFilter, "Filter the events (KEY=VALUE), such as type=container or event=die"},
    {"format", 0, FlagType::kString, "Output format: json or a Go template (default: text)"},
    {"since", 0, FlagType::kString, "Include past events since this timestamp or relative time, such as 42m"},
    {"until", 0, FlagType::kString, "Stop at this timestamp or relative time, such as 42m"},
};
constexpr Flag kPruneFlags[] = {
    {"all", 'a', FlagType::kBool, "Also remove tagged images that no container uses, and all build cache"},
    {"volumes", 0, FlagType::kBool, "Also remove unused anonymous volumes"},
};
constexpr Flag kInstallFlags[] = {
    {"dry-run", 0, FlagType::kBool, "Check this machine, its settings and the archive, and change nothing"},
    {"node-name", 0, FlagType::kString, "Name of a new node in the swarm (default: the hostname)"},
    {"replace-docker", 0, FlagType::kBool,
     "Provide the docker and docker-compose commands, and read /etc/docker/daemon.json"},
};
constexpr Flag kUninstallFlags[] = {
    {"force", 'f', FlagType::kBool, "Do not ask for confirmation, and uninstall even a member of a swarm"},
    {"purge", 0, FlagType::kBool, "Also delete the settings and /var/lib/panal, including all volumes"},
};

}  // namespace

CommandTable system_commands() {
  static const Command kCommands[] = {
      {"inspect",
       "",
       "NAME|ID [NAME|ID...]",
       "Show the details of a container, image, service or other object",
       {kInspectFlags, kContainerNodeFlags},
       with_node_flag<inspect_any_object>},
      {"system info", "info", "", "Show the daemon's status and settings", {kFormatFlags}, show_info},
      {"completion",
       "",
       "SHELL",
       "Print a shell completion script for bash, zsh or fish",
       {},
       print_completion},
      {"version", "", "", "Show the versions of the client and the daemon", {kFormatFlags}, show_version},
      {"system df",
       "",
       "",
       "Show the disk usage of images, containers, volumes and build cache",
       {kDiskUsageFlags},
       show_disk_usage},
      {"system events", "events", "", "Stream events from the daemon", {kEventsFlags}, show_events},
      {"system prune",
       "",
       "",
       "Remove stopped containers, unused networks, untagged images and build cache",
       {prune_flags(), kPruneFlags},
       prune_system},
      {"system dial-stdio",
       "",
       "",
       "Connect stdin and stdout to the daemon's API (used by ssh:// connections)",
       {kDialFlags},
       dial_stdio},
      {"install",
       "",
       "",
       "Install or upgrade Panal from this archive, and start the daemon",
       {kInstallFlags},
       run_setup_script},
      {"uninstall",
       "",
       "",
       "Stop all containers and remove Panal from this machine",
       {kUninstallFlags},
       run_setup_script},
  };
  return kCommands;
}

}  // namespace panal::cli
