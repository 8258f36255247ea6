// The table of commands on the engine as a whole.
#include "cli/command/tables.h"
#include "cli/system/commands.h"
#include "cli/system/prune.h"

namespace panal::cli {

namespace {

constexpr Flag kFormat[] = {
    {"format", 'f', Kind::kText, "Output format: json or a Go template (default: text)"}};
constexpr Flag kInspect[] = {
    {"format", 'f', Kind::kText, "Output format: json or a Go template (default json)"},
    {"size", 's', Kind::kSwitch, "Include the disk usage of containers"},
    {"type", 0, Kind::kText,
     "Search only this type: container, image, network, volume, service, task, node, secret or config"},
};
constexpr Flag kUsage[] = {
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"verbose", 'v', Kind::kSwitch, "List each image, container, volume and build cache entry"},
};
constexpr Flag kEvents[] = {
    {"filter", 'f', Kind::kFilter, "Filter the events (KEY=VALUE), such as type=container or event=die"},
    {"format", 0, Kind::kText, "Output format: json or a Go template (default: text)"},
    {"since", 0, Kind::kText, "Include past events since this timestamp or relative time, such as 42m"},
    {"until", 0, Kind::kText, "Stop at this timestamp or relative time, such as 42m"},
};
constexpr Flag kPrune[] = {
    {"all", 'a', Kind::kSwitch, "Also remove tagged images that no container uses, and all build cache"},
    {"volumes", 0, Kind::kSwitch, "Also remove unused anonymous volumes"},
};

}  // namespace

Table system_commands() {
  static const Command kAll[] = {
      {"inspect",
       "",
       "NAME|ID [NAME|ID...]",
       "Show the details of a container, image, service or other object",
       {kInspect},
       inspect_anything},
      {"system info", "info", "", "Show the daemon's status and settings", {kFormat}, show_info},
      {"completion",
       "",
       "SHELL",
       "Print a shell completion script for bash, zsh or fish",
       {},
       print_completion},
      {"version", "", "", "Show the versions of the client and the daemon", {kFormat}, show_version},
      {"system df",
       "",
       "",
       "Show the disk usage of images, containers, volumes and build cache",
       {kUsage},
       show_usage},
      {"system events", "events", "", "Stream events from the daemon", {kEvents}, show_events},
      {"system prune",
       "",
       "",
       "Remove stopped containers, unused networks, untagged images and build cache",
       {prune_flags(), kPrune},
       prune_all},
      {"system dial-stdio",
       "",
       "",
       "Connect stdin and stdout to the daemon's API (used by ssh:// connections)",
       {},
       carry_stdio},
  };
  return kAll;
}

}  // namespace panal::cli
