// The table of commands on containers.
#include "cli/command/tables.h"
#include "cli/container/commands.h"
#include "cli/container/list.h"
#include "cli/system/prune.h"

namespace panal::cli {

namespace {

constexpr Flag kList[] = {
    {"all", 'a', Kind::kSwitch, "Include stopped containers"},
    {"filter", 'f', Kind::kFilter,
     "Filter the list (KEY=VALUE), such as status=exited, name=web or label=env=prod"},
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"last", 'n', Kind::kInteger,
     "Show only this many of the most recently created containers, including stopped ones"},
    {"latest", 'l', Kind::kSwitch, "Show only the most recently created container, even if it is stopped"},
    {"no-trunc", 0, Kind::kSwitch, "Show full IDs and commands instead of truncating them"},
    {"quiet", 'q', Kind::kSwitch, "Print only IDs"},
    {"size", 's', Kind::kSwitch, "Show the disk usage of each container"},
};
constexpr Flag kInspect[] = {
    {"format", 'f', Kind::kText, "Output format: json or a Go template (default json)"},
    {"size", 's', Kind::kSwitch, "Include the disk usage of each container"},
};
constexpr Flag kEnd[] = {
    {"signal", 's', Kind::kText,
     "Signal that stops the container (default: the container's stop signal, or SIGTERM)"},
    {"timeout", 't', Kind::kInteger,
     "Seconds to wait before killing the container, or -1 to wait forever (default: its stop timeout, or "
     "10)"},
    {"time", 0, Kind::kInteger, "Deprecated name of --timeout", "", "timeout"},
};
constexpr Flag kKill[] = {{"signal", 's', Kind::kText, "Name or number of the signal (default SIGKILL)"}};
constexpr Flag kRemove[] = {
    {"force", 'f', Kind::kSwitch, "Kill and remove the container if it is running"},
    {"link", 'l', Kind::kSwitch, "Remove the named link between containers instead of a container"},
    {"volumes", 'v', Kind::kSwitch, "Also remove the container's anonymous volumes"},
};
constexpr Flag kLogs[] = {
    {"details", 0, Kind::kSwitch, "Include the labels and variables that the log options add to each line"},
    {"follow", 'f', Kind::kSwitch, "Keep streaming new log lines"},
    {"since", 0, Kind::kText, "Show logs since this timestamp or relative time, such as 42m"},
    {"tail", 'n', Kind::kText, "Show only this many of the most recent lines", "all"},
    {"timestamps", 't', Kind::kSwitch, "Prefix each log line with its timestamp"},
    {"until", 0, Kind::kText, "Show logs before this timestamp or relative time, such as 42m"},
};
constexpr Flag kStats[] = {
    {"all", 'a', Kind::kSwitch, "Include stopped containers"},
    {"format", 0, Kind::kText, "Output format: table, json or a Go template (default table)"},
    {"no-stream", 0, Kind::kSwitch, "Print one sample and exit"},
    {"no-trunc", 0, Kind::kSwitch, "Show full IDs instead of truncating them"},
};
constexpr Flag kCopy[] = {
    {"archive", 'a', Kind::kSwitch, "Preserve the user and group IDs of the copied files"},
    {"follow-link", 'L', Kind::kSwitch, "If the source is a symbolic link, copy its target"},
    {"quiet", 'q', Kind::kSwitch, "Do not print the amount of data copied"},
};
constexpr Flag kCommit[] = {
    {"author", 'a', Kind::kText, "Author to record in the image"},
    {"change", 'c', Kind::kList, "Apply a Dockerfile instruction to the new image, such as \"ENV DEBUG=1\""},
    {"message", 'm', Kind::kText, "Comment to record in the image history"},
    {"no-pause", 0, Kind::kSwitch, "Do not pause the container during the commit"},
    {"pause", 'p', Kind::kSwitch, "Pause the container while the image is created", "true"},
};
constexpr Flag kOutput[] = {{"output", 'o', Kind::kText, "Write the archive to this file instead of stdout"}};
constexpr Flag kUpdate[] = {
    {"restart", 0, Kind::kText, "Restart policy: no, always, unless-stopped or on-failure[:MAX_RETRIES]"}};

constexpr std::string_view kSome = "CONTAINER [CONTAINER...]";

}  // namespace

Table container_commands() {
  static const Command kAll[] = {
      {"container ls", "ps, container list, container ps", "", "List containers", {kList}, list_containers},
      {"container stop", "stop", kSome, "Stop running containers", {kEnd}, stop_containers},
      {"container restart",
       "restart",
       kSome,
       "Stop containers and start them again",
       {kEnd},
       restart_containers},
      {"container kill", "kill", kSome, "Kill containers, or send them a signal", {kKill}, kill_containers},
      {"container rm", "rm, container remove", kSome, "Remove containers", {kRemove}, remove_containers},
      {"container pause", "pause", kSome, "Suspend all processes in containers", {}, pause_containers},
      {"container unpause", "unpause", kSome, "Resume paused containers", {}, unpause_containers},
      {"container wait",
       "wait",
       kSome,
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
       kSome,
       "Change the resource limits or restart policy of containers",
       {resource_flags(), kUpdate},
       update_containers},
      {"container inspect",
       "",
       kSome,
       "Show the configuration and state of containers",
       {kInspect},
       inspect_containers},
      {"container logs", "logs", "CONTAINER", "Show the logs of a container", {kLogs}, show_logs},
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
       {kStats},
       show_stats},
      {"container diff",
       "diff",
       "CONTAINER",
       "List the files that a container has added, changed or deleted",
       {},
       show_changes},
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
       {kCopy},
       copy_files},
      {"container export",
       "export",
       "CONTAINER",
       "Save a container's filesystem as a tar archive",
       {kOutput},
       export_container},
      {"container commit",
       "commit",
       "CONTAINER [REPOSITORY[:TAG]]",
       "Create an image from a container's current files",
       {kCommit},
       commit_container,
       true},
      {"container prune", "", "", "Remove stopped containers", {prune_flags()}, prune_containers},
  };
  return kAll;
}

namespace {

constexpr Flag kRun[] = {
    {"detach", 'd', Kind::kSwitch, "Run the container in the background and print its ID"},
    {"detach-keys", 0, Kind::kText, "Key sequence that detaches from the container (default ctrl-p,ctrl-q)"},
    {"sig-proxy", 0, Kind::kSwitch, "Forward signals, such as Ctrl+C, to the container's main process",
     "true"},
};
constexpr Flag kStart[] = {
    {"attach", 'a', Kind::kSwitch, "Show the container's output and forward signals to it"},
    {"checkpoint", 0, Kind::kText, "Not supported: Panal cannot restore containers from checkpoints"},
    {"checkpoint-dir", 0, Kind::kText, "Not supported: Panal cannot restore containers from checkpoints"},
    {"detach-keys", 0, Kind::kText, "Key sequence that detaches from the container (default ctrl-p,ctrl-q)"},
    {"interactive", 'i', Kind::kSwitch, "Forward stdin to the container"},
};
constexpr Flag kAttach[] = {
    {"detach-keys", 0, Kind::kText, "Key sequence that detaches from the container (default ctrl-p,ctrl-q)"},
    {"no-stdin", 0, Kind::kSwitch, "Do not forward stdin to the container"},
    {"sig-proxy", 0, Kind::kSwitch, "Forward signals, such as Ctrl+C, to the container's main process",
     "true"},
};
constexpr Flag kExec[] = {
    {"detach", 'd', Kind::kSwitch, "Run the command in the background"},
    {"detach-keys", 0, Kind::kText, "Key sequence that detaches from the command (default ctrl-p,ctrl-q)"},
    {"env", 'e', Kind::kList, "Set an environment variable (NAME=VALUE)"},
    {"env-file", 0, Kind::kList, "Read environment variables from this file"},
    {"interactive", 'i', Kind::kSwitch, "Keep stdin open and forward it to the command"},
    {"privileged", 0, Kind::kSwitch, "Run the command with all Linux capabilities"},
    {"tty", 't', Kind::kSwitch, "Allocate a terminal (TTY)"},
    {"user", 'u', Kind::kText, "Run as this user (USER[:GROUP], by name or ID)"},
    {"workdir", 'w', Kind::kText, "Run the command in this directory of the container"},
};

}  // namespace

Table container_streams() {
  static const Command kAll[] = {
      {"container run",
       "run",
       "IMAGE [COMMAND] [ARG...]",
       "Create a container from an image and start it",
       {create_flags(), resource_flags(), kRun},
       run_container,
       true},
      {"container create",
       "create",
       "IMAGE [COMMAND] [ARG...]",
       "Create a container without starting it",
       {create_flags(), resource_flags()},
       create_container,
       true},
      {"container start", "start", kSome, "Start stopped containers", {kStart}, start_containers},
      {"container attach",
       "attach",
       "CONTAINER",
       "Attach the terminal to a running container",
       {kAttach},
       attach_container},
      {"container exec",
       "exec",
       "CONTAINER COMMAND [ARG...]",
       "Run a command in a running container",
       {kExec},
       exec_in_container,
       true},
  };
  return kAll;
}

}  // namespace panal::cli
