// Registers the `container` commands and their flags.
#include "cli/command/node_flag.h"
#include "cli/command/tables.h"
#include "cli/container/commands.h"
#include "cli/history/log_search.h"
#include "cli/system/prune.h"

namespace panal::cli {

namespace {

constexpr Flag kListFlags[] = {
    {"all", 'a', FlagType::kBool, "Include stopped containers"},
    {"filter", 'f', FlagType::kFilter,
     "Filter the list (KEY=VALUE), such as status=exited, name=web or label=env=prod"},
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"last", 'n', FlagType::kInt,
     "Show only this many of the most recently created containers, including stopped ones"},
    {"latest", 'l', FlagType::kBool, "Show only the most recently created container, even if it is stopped"},
    {"no-trunc", 0, FlagType::kBool, "Show full IDs and commands instead of truncating them"},
    {"quiet", 'q', FlagType::kBool, "Print only IDs"},
    {"size", 's', FlagType::kBool, "Show the disk usage of each container"},
};
constexpr Flag kInspectFlags[] = {
    {"format", 'f', FlagType::kString, "Output format: json or a Go template (default json)"},
    {"size", 's', FlagType::kBool, "Include the disk usage of each container"},
};
constexpr Flag kStopFlags[] = {
    {"signal", 's', FlagType::kString,
     "Signal that stops the container (default: the container's stop signal, or SIGTERM)"},
    {"timeout", 't', FlagType::kInt,
     "Seconds to wait before killing the container, or -1 to wait forever (default: its stop timeout, or "
     "10)"},
    {"time", 0, FlagType::kInt, "Deprecated name of --timeout", "", "timeout"},
};
constexpr Flag kKillFlags[] = {
    {"signal", 's', FlagType::kString, "Name or number of the signal (default SIGKILL)"}};
constexpr Flag kRemoveFlags[] = {
    {"force", 'f', FlagType::kBool, "Kill and remove the container if it is running"},
    {"link", 'l', FlagType::kBool, "Remove the named link between containers instead of a container"},
    {"volumes", 'v', FlagType::kBool, "Also remove the container's anonymous volumes"},
};
constexpr Flag kLogsFlags[] = {
    {"details", 0, FlagType::kBool, "Include the labels and variables that the log options add to each line"},
    {"follow", 'f', FlagType::kBool, "Keep streaming new log lines"},
    {"since", 0, FlagType::kString, "Show logs since this timestamp or relative time, such as 42m"},
    {"tail", 'n', FlagType::kString, "Show only this many of the most recent lines", "all"},
    {"timestamps", 't', FlagType::kBool, "Prefix each log line with its timestamp"},
    {"until", 0, FlagType::kString, "Show logs before this timestamp or relative time, such as 42m"},
};
constexpr Flag kCopyFlags[] = {
    {"archive", 'a', FlagType::kBool, "Preserve the user and group IDs of the copied files"},
    {"follow-link", 'L', FlagType::kBool, "If the source is a symbolic link, copy its target"},
    {"quiet", 'q', FlagType::kBool, "Do not print the amount of data copied"},
};
constexpr Flag kNoPauseFlags[] = {
    {"no-pause", 0, FlagType::kBool, "Do not pause the container during the commit"}};
constexpr Flag kUpdateFlags[] = {{"restart", 0, FlagType::kString,
                                  "Restart policy: no, always, unless-stopped or on-failure[:MAX_RETRIES]"}};

constexpr std::string_view kOneOrMoreContainers = "CONTAINER [CONTAINER...]";

}  // namespace

// Each entry has the name, the aliases, the arguments, the help text, the flags and the handler. A final
// `true` stops flag parsing at the first positional argument.
CommandTable container_commands() {
  static const Command kCommands[] = {
      {"container ls",
       "ps, container list, container ps",
       "",
       "List containers",
       {kListFlags},
       list_containers},
      {"container stop",
       "stop",
       kOneOrMoreContainers,
       "Stop running containers",
       {kStopFlags, kContainerNodeFlags},
       with_node_flag<stop_containers>},
      {"container restart",
       "restart",
       kOneOrMoreContainers,
       "Stop containers and start them again",
       {kStopFlags, kContainerNodeFlags},
       with_node_flag<restart_containers>},
      {"container kill",
       "kill",
       kOneOrMoreContainers,
       "Kill containers, or send them a signal",
       {kKillFlags},
       kill_containers},
      {"container rm",
       "rm, container remove",
       kOneOrMoreContainers,
       "Remove containers",
       {kRemoveFlags},
       remove_containers},
      {"container pause",
       "pause",
       kOneOrMoreContainers,
       "Suspend all processes in containers",
       {},
       pause_containers},
      {"container unpause",
       "unpause",
       kOneOrMoreContainers,
       "Resume paused containers",
       {},
       unpause_containers},
      {"container wait",
       "wait",
       kOneOrMoreContainers,
       "Wait for containers to exit, and print their exit codes",
       {},
       wait_containers},
      {"container rename",
       "rename",
       "CONTAINER NEW_NAME",
       "Change the name of a container",
       {},
       rename_container},
      {"container update",
       "update",
       kOneOrMoreContainers,
       "Change the resource limits or restart policy of containers",
       {resource_flags(), kUpdateFlags},
       update_containers},
      {"container inspect",
       "",
       kOneOrMoreContainers,
       "Show the configuration and state of containers",
       {kInspectFlags, kContainerNodeFlags},
       with_node_flag<inspect_containers>},
      {"container logs",
       "logs",
       "CONTAINER",
       "Show the logs of a container",
       {kLogsFlags, kLogHistoryFlags, kContainerNodeFlags},
       show_logs},
      {"container top",
       "top",
       "[CONTAINER] [ps OPTIONS]",
       "Show a live view of the swarm, or list a container's processes",
       {},
       show_top,
       true},
      {"container stats",
       "stats",
       "[CONTAINER...]",
       "Show the live resource usage of containers",
       {kStatsFlags, kContainerNodeFlags},
       with_node_flag<show_stats>},
      {"container diff",
       "diff",
       "CONTAINER",
       "List the files that a container has added, changed or deleted",
       {},
       show_diff},
      {"container port",
       "port",
       "CONTAINER [PORT[/PROTOCOL]]",
       "List the published ports of a container",
       {},
       show_ports},
      {"container cp",
       "cp",
       "CONTAINER:SOURCE|SOURCE|- TARGET|CONTAINER:TARGET|-",
       "Copy files between a container and the local machine",
       {kCopyFlags, kContainerNodeFlags},
       with_node_flag<copy_files>},
      {"container export",
       "export",
       "CONTAINER",
       "Save a container's filesystem as a tar archive",
       {kArchiveOutputFlags},
       export_container},
      {"container commit",
       "commit",
       "CONTAINER [REPOSITORY[:TAG]]",
       "Create an image from a container's current files",
       {kCommitFlags, kNoPauseFlags},
       commit_container,
       true},
      {"container prune", "", "", "Remove stopped containers", {prune_flags()}, prune_containers},
  };
  return kCommands;
}

namespace {

constexpr Flag kRunFlags[] = {
    {"detach", 'd', FlagType::kBool, "Run the container in the background and print its ID"},
    {"detach-keys", 0, FlagType::kString,
     "Key sequence that detaches from the container (default ctrl-p,ctrl-q)"},
    {"sig-proxy", 0, FlagType::kBool, "Forward signals, such as Ctrl+C, to the container's main process",
     "true"},
};
constexpr Flag kStartFlags[] = {
    {"attach", 'a', FlagType::kBool, "Show the container's output and forward signals to it"},
    {"checkpoint", 0, FlagType::kString, "Not supported: Panal cannot restore containers from checkpoints"},
    {"checkpoint-dir", 0, FlagType::kString,
     "Not supported: Panal cannot restore containers from checkpoints"},
    {"detach-keys", 0, FlagType::kString,
     "Key sequence that detaches from the container (default ctrl-p,ctrl-q)"},
    {"interactive", 'i', FlagType::kBool, "Forward stdin to the container"},
};
constexpr Flag kExecFlags[] = {
    {"detach", 'd', FlagType::kBool, "Run the command in the background"},
    {"detach-keys", 0, FlagType::kString,
     "Key sequence that detaches from the command (default ctrl-p,ctrl-q)"},
    {"env", 'e', FlagType::kStringList, "Set an environment variable (NAME=VALUE)"},
    {"env-file", 0, FlagType::kStringList, "Read environment variables from this file"},
    {"interactive", 'i', FlagType::kBool, "Keep stdin open and forward it to the command"},
    {"privileged", 0, FlagType::kBool, "Run the command with all Linux capabilities"},
    {"tty", 't', FlagType::kBool, "Allocate a terminal (TTY)"},
    {"user", 'u', FlagType::kString, "Run as this user (USER[:GROUP], by name or ID)"},
    {"workdir", 'w', FlagType::kString, "Run the command in this directory of the container"},
};

}  // namespace

// Returns the commands that create or start a container or a process, or attach to its streams.
CommandTable container_stream_commands() {
  static const Command kCommands[] = {
      {"container run",
       "run",
       "IMAGE [COMMAND] [ARG...]",
       "Create a container from an image and start it",
       {kHealthFlags, create_flags(), resource_flags(), kRunFlags},
       run_container,
       true},
      {"container create",
       "create",
       "IMAGE [COMMAND] [ARG...]",
       "Create a container without starting it",
       {kHealthFlags, create_flags(), resource_flags()},
       create_container,
       true},
      {"container start",
       "start",
       kOneOrMoreContainers,
       "Start stopped containers",
       {kStartFlags, kContainerNodeFlags},
       with_node_flag<start_containers>},
      {"container attach",
       "attach",
       "CONTAINER",
       "Attach the terminal to a running container",
       {kAttachFlags},
       attach_container},
      {"container exec",
       "exec",
       "CONTAINER COMMAND [ARG...]",
       "Run a command in a running container",
       {kExecFlags, kContainerNodeFlags},
       with_node_flag<exec_in_container>,
       true},
  };
  return kCommands;
}

}  // namespace panal::cli
