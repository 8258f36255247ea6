// Registers the `service` commands and their flags.
#include "cli/command/tables.h"
#include "cli/service/commands.h"

namespace panal::cli {

namespace {

constexpr Flag kListFlags[] = {
    {"filter", 'f', FlagType::kFilter, "Filter the list (KEY=VALUE), such as name=web or label=env=prod"},
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', FlagType::kBool, "Print only IDs"},
};
constexpr Flag kTaskFlags[] = {
    {"no-resolve", 0, FlagType::kBool, "Show IDs instead of service and node names"},
    {"no-trunc", 0, FlagType::kBool, "Show full IDs and error messages instead of truncating them"},
};
constexpr Flag kLogsFlags[] = {
    {"details", 0, FlagType::kBool, "Include the labels and variables that the log options add to each line"},
    {"follow", 'f', FlagType::kBool, "Keep streaming new log lines"},
    {"no-resolve", 0, FlagType::kBool, "Show IDs instead of service and node names"},
    {"no-task-ids", 0, FlagType::kBool, "Omit task IDs from the prefix of each line"},
    {"no-trunc", 0, FlagType::kBool, "Show full IDs instead of truncating them"},
    {"raw", 0, FlagType::kBool, "Print log lines without the task and node prefix"},
    {"since", 0, FlagType::kString, "Show logs since this timestamp or relative time, such as 42m"},
    {"tail", 'n', FlagType::kString, "Show only this many of the most recent lines of each task", "all"},
    {"timestamps", 't', FlagType::kBool, "Prefix each log line with its timestamp"},
};
constexpr Flag kInspectFlags[] = {
    {"format", 'f', FlagType::kString, "Output format: json or a Go template (default json)"},
    {"pretty", 0, FlagType::kBool, "Print a human-readable summary instead of JSON"},
};
constexpr Flag kWaitFlags[] = {
    {"detach", 'd', FlagType::kBool, "Return immediately instead of waiting for the tasks to run"},
    {"quiet", 'q', FlagType::kBool, "Hide the progress output"},
    {"wait", 0, FlagType::kBool,
     "Wait for the result, and exit with 0 on success, 1 on failure or 2 after an automatic rollback"},
};

}  // namespace

CommandTable service_commands() {
  static const Command kCommands[] = {
      {"service ls", "service list", "", "List services", {kListFlags}, list_services},
      {"service create",
       "",
       "IMAGE [COMMAND] [ARG...]",
       "Create a service that runs containers on the swarm",
       {service_flags(), service_create_flags()},
       create_service,
       true},
      {"service update",
       "",
       "SERVICE",
       "Change a service, replacing its tasks in a rolling update",
       {service_flags(), service_update_flags()},
       update_service},
      {"service scale",
       "",
       "SERVICE=REPLICAS [SERVICE=REPLICAS...]",
       "Set the number of tasks of replicated services",
       {kWaitFlags},
       scale_services},
      {"service rollback",
       "",
       "SERVICE",
       "Restore the configuration that a service had before its last update",
       {kWaitFlags},
       update_service},
      {"service rm", "service remove", "SERVICE [SERVICE...]", "Remove services", {}, remove_services},
      {"service ps",
       "",
       "SERVICE [SERVICE...]",
       "List the tasks of services",
       {kListFlags, kTaskFlags},
       list_service_tasks},
      {"service logs",
       "",
       "SERVICE|TASK",
       "Show the logs of a service or task",
       {kLogsFlags},
       show_service_logs},
      {"service inspect",
       "",
       "SERVICE [SERVICE...]",
       "Show the configuration and update status of services",
       {kInspectFlags},
       inspect_services},
  };
  return kCommands;
}

}  // namespace panal::cli
