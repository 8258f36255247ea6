// The tables of commands on services and stacks.
#include "cli/command/tables.h"
#include "cli/service/commands.h"

namespace panal::cli {

namespace {

constexpr Flag kList[] = {
    {"filter", 'f', Kind::kFilter, "Filter the list (KEY=VALUE), such as name=web or label=env=prod"},
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"quiet", 'q', Kind::kSwitch, "Print only IDs"},
};
constexpr Flag kTasks[] = {
    {"no-resolve", 0, Kind::kSwitch, "Show IDs instead of service and node names"},
    {"no-trunc", 0, Kind::kSwitch, "Show full IDs and error messages instead of truncating them"},
};
constexpr Flag kLogs[] = {
    {"details", 0, Kind::kSwitch, "Include the labels and variables that the log options add to each line"},
    {"follow", 'f', Kind::kSwitch, "Keep streaming new log lines"},
    {"no-resolve", 0, Kind::kSwitch, "Show IDs instead of service and node names"},
    {"no-task-ids", 0, Kind::kSwitch, "Omit task IDs from the prefix of each line"},
    {"no-trunc", 0, Kind::kSwitch, "Show full IDs instead of truncating them"},
    {"raw", 0, Kind::kSwitch, "Print log lines without the task and node prefix"},
    {"since", 0, Kind::kText, "Show logs since this timestamp or relative time, such as 42m"},
    {"tail", 'n', Kind::kText, "Show only this many of the most recent lines of each task", "all"},
    {"timestamps", 't', Kind::kSwitch, "Prefix each log line with its timestamp"},
};
constexpr Flag kInspect[] = {
    {"format", 'f', Kind::kText, "Output format: json or a Go template (default json)"},
    {"pretty", 0, Kind::kSwitch, "Print a human-readable summary instead of JSON"},
};
constexpr Flag kWait[] = {
    {"detach", 'd', Kind::kSwitch, "Return immediately instead of waiting for the tasks to run"},
    {"quiet", 'q', Kind::kSwitch, "Hide the progress output"},
    {"wait", 0, Kind::kSwitch,
     "Wait for the result, and exit with 0 on success, 1 on failure or 2 after an automatic rollback"},
};

}  // namespace

Table service_commands() {
  static const Command kAll[] = {
      {"service ls", "service list", "", "List services", {kList}, list_services},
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
       {kWait},
       scale_services},
      {"service rollback",
       "",
       "SERVICE",
       "Restore the configuration that a service had before its last update",
       {kWait},
       roll_back_service},
      {"service rm", "service remove", "SERVICE [SERVICE...]", "Remove services", {}, remove_services},
      {"service ps",
       "",
       "SERVICE [SERVICE...]",
       "List the tasks of services",
       {kList, kTasks},
       list_service_tasks},
      {"service logs", "", "SERVICE|TASK", "Show the logs of a service or task", {kLogs}, show_service_logs},
      {"service inspect",
       "",
       "SERVICE [SERVICE...]",
       "Show the configuration and update status of services",
       {kInspect},
       inspect_services},
  };
  return kAll;
}

}  // namespace panal::cli
