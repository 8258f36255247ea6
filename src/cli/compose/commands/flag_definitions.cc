// The subcommands of `panal compose`, with their flags and help texts.
#include "cli/command/tables.h"
#include "cli/compose/commands/commands.h"
#include "cli/history/log_search.h"

namespace panal::compose {
namespace {

using cli::Flag;
using cli::FlagType;

// Every subcommand accepts these flags in addition to its own.
constexpr Flag kCommonFlags[] = {
    {"dry-run", 0, FlagType::kBool, "Show what the command would do without changing anything"},
    {"help", 'h', FlagType::kBool, "Show this help"},
};

constexpr Flag kCreate[] = {
    {"build", 0, FlagType::kBool, "Build images before creating containers"},
    {"no-build", 0, FlagType::kBool, "Never build images, even if they are missing"},
    {"force-recreate", 0, FlagType::kBool, "Recreate containers even if nothing has changed"},
    {"no-recreate", 0, FlagType::kBool, "Keep existing containers even if their configuration has changed"},
    {"pull", 0, FlagType::kString,
     "When to pull images: always, missing or never (default: each service's pull_policy)"},
    {"quiet-pull", 0, FlagType::kBool, "Hide the progress of image pulls"},
    {"quiet-build", 0, FlagType::kBool, "Hide the output of image builds"},
    {"remove-orphans", 0, FlagType::kBool,
     "Also remove containers of services that are no longer in the Compose file"},
    {"scale", 0, FlagType::kStringList, "Override the number of containers of a service (SERVICE=REPLICAS)"},
    {"yes", 'y', FlagType::kBool,
     "Recreate volumes whose configuration has changed, which deletes their data"},
};
constexpr Flag kUp[] = {
    {"detach", 'd', FlagType::kBool, "Start the containers in the background and do not show their logs"},
    {"wait", 0, FlagType::kBool,
     "Wait until all containers are healthy, or running if they have no health check; implies --detach"},
    {"wait-timeout", 0, FlagType::kUint,
     "Maximum time in seconds to wait for the services to become healthy (default: no limit)"},
    {"no-deps", 0, FlagType::kBool, "Do not start the services' dependencies"},
    {"no-start", 0, FlagType::kBool, "Create the containers without starting them"},
    {"always-recreate-deps", 0, FlagType::kBool,
     "Also recreate the containers of the services' dependencies"},
    {"renew-anon-volumes", 'V', FlagType::kBool,
     "Recreate the containers with new anonymous volumes instead of reusing the old ones"},
    {"timeout", 't', FlagType::kInt,
     "Seconds to wait for a container to stop before killing it (default: stop_grace_period, or 10)"},
    {"swarm", 0, FlagType::kBool, "Deploy the project to the swarm as a stack"},
};
constexpr Flag kForeground[] = {
    {"abort-on-container-exit", 0, FlagType::kBool, "Stop all containers when any container exits"},
    {"abort-on-container-failure", 0, FlagType::kBool,
     "Stop all containers when any container exits with a non-zero code"},
    {"exit-code-from", 0, FlagType::kString,
     "Exit with the exit code of this service; implies --abort-on-container-exit"},
    {"attach", 0, FlagType::kStringList, "Show the logs of only these services"},
    {"no-attach", 0, FlagType::kStringList, "Hide the logs of these services"},
    {"attach-dependencies", 0, FlagType::kBool, "Also show the logs of the services' dependencies"},
    {"timestamps", 0, FlagType::kBool, "Prefix each log line with its timestamp"},
    {"no-color", 0, FlagType::kBool, "Print logs without colors"},
    {"no-log-prefix", 0, FlagType::kBool, "Do not prefix log lines with the container name"},
    {"watch", 'w', FlagType::kBool, "Watch source files and update the containers when they change"},
    {"menu", 0, FlagType::kBool,
     "Enable keyboard shortcuts for detach and watch in a terminal; COMPOSE_MENU=0 disables them", "true"},
};
constexpr Flag kBuild[] = {
    {"build-arg", 0, FlagType::kStringList, "Set the value of an ARG variable (NAME=VALUE)"},
    {"builder", 0, FlagType::kString, "Builder to use; only \"default\", the daemon's builder, is supported"},
    {"check", 0, FlagType::kBool, "Check the Dockerfiles for problems without building them"},
    {"memory", 'm', FlagType::kBytes,
     "Memory limit for RUN instructions, such as 512m (selects the classic builder)"},
    {"no-cache", 0, FlagType::kBool, "Build without the cache"},
    {"progress", 0, FlagType::kString,
     "Format of the progress output: auto, plain, tty or quiet (default auto)"},
    {"provenance", 0, FlagType::kString, "Add a provenance attestation; only \"false\" is supported"},
    {"pull", 0, FlagType::kBool, "Check the registry for newer versions of the base images"},
    {"push", 0, FlagType::kBool, "Push the images to their registries after the build"},
    {"quiet", 'q', FlagType::kBool, "Hide the build output except for errors"},
    {"sbom", 0, FlagType::kString, "Add a software bill of materials; only \"false\" is supported"},
    {"ssh", 0, FlagType::kString,
     "Provide an SSH agent or key to RUN --mount=type=ssh (default, NAME=SOCKET or NAME=KEYFILE)"},
    {"with-dependencies", 0, FlagType::kBool, "Also build the images of the services' dependencies"},
};
constexpr Flag kConfig[] = {
    {"environment", 0, FlagType::kBool,
     "Print the environment variables that are available for interpolation"},
    {"format", 0, FlagType::kString, "Output format: yaml or json", "yaml"},
    {"hash", 0, FlagType::kString,
     "Print the configuration hashes of these services, or of all services with \"*\""},
    {"images", 0, FlagType::kBool, "Print only the image names"},
    {"lock-image-digests", 0, FlagType::kBool, "Print an override file that pins each image to its digest"},
    {"models", 0, FlagType::kBool, "Print only the names in the models section"},
    {"networks", 0, FlagType::kBool, "Print only the network names"},
    {"no-consistency", 0, FlagType::kBool,
     "Skip consistency checks, such as for references to undefined services"},
    {"no-env-resolution", 0, FlagType::kBool,
     "Keep env_file entries instead of merging their variables into environment"},
    {"no-interpolate", 0, FlagType::kBool, "Do not substitute variables such as ${NAME}"},
    {"no-normalize", 0, FlagType::kBool, "Do not add default values, such as the default network"},
    {"no-path-resolution", 0, FlagType::kBool, "Do not convert relative paths to absolute paths"},
    {"output", 'o', FlagType::kString, "Write the configuration to this file instead of stdout"},
    {"profiles", 0, FlagType::kBool, "Print only the profile names"},
    {"quiet", 'q', FlagType::kBool, "Validate the configuration and print only errors"},
    {"resolve-image-digests", 0, FlagType::kBool, "Pin each image to its current digest in the registry"},
    {"services", 0, FlagType::kBool, "Print only the service names"},
    {"variables", 0, FlagType::kBool, "List the variables that the Compose files use, with their defaults"},
    {"volumes", 0, FlagType::kBool, "Print only the volume names"},
};
constexpr Flag kIndex[] = {
    {"index", 0, FlagType::kUint, "Replica number of the container to use, if the service has several"}};
constexpr Flag kCopy[] = {
    {"all", 0, FlagType::kBool, "Also copy to or from one-off containers created by \"compose run\""},
    {"archive", 'a', FlagType::kBool, "Preserve the user and group IDs of the copied files"},
    {"follow-link", 'L', FlagType::kBool, "If the source is a symbolic link, copy its target"},
};
constexpr Flag kDown[] = {
    {"remove-orphans", 0, FlagType::kBool,
     "Also remove containers of services that are no longer in the Compose file"},
    {"rmi", 0, FlagType::kString,
     "Also remove the services' images: all, or local for images built without an explicit name"},
    {"swarm", 0, FlagType::kBool, "Remove the project's stack from the swarm"},
    {"timeout", 't', FlagType::kInt,
     "Seconds to wait for a container to stop before killing it (default: stop_grace_period, or 10)"},
    {"volumes", 'v', FlagType::kBool, "Also remove the project's volumes and their data"},
};
constexpr Flag kEvents[] = {
    {"json", 0, FlagType::kBool, "Print each event as one line of JSON"},
    {"since", 0, FlagType::kString, "Include past events since this timestamp or relative time, such as 42m"},
    {"until", 0, FlagType::kString, "Stop at this timestamp or relative time, such as 42m"},
};
constexpr Flag kExec[] = {
    {"detach", 'd', FlagType::kBool, "Run the command in the background"},
    {"env", 'e', FlagType::kStringList, "Set an environment variable (NAME=VALUE)"},
    {"interactive", 'i', FlagType::kBool, "Forward stdin to the command", "true"},
    {"no-tty", 'T', FlagType::kBool, "Do not allocate a terminal (TTY)"},
    {"privileged", 0, FlagType::kBool, "Run the command with all Linux capabilities"},
    {"tty", 't', FlagType::kBool, "Allocate a terminal (TTY) if the client runs in one", "true"},
    {"user", 'u', FlagType::kString, "Run the command as this user (USER[:GROUP], by name or ID)"},
    {"workdir", 'w', FlagType::kString, "Run the command in this directory of the container"},
};
constexpr Flag kListFormat[] = {
    {"format", 0, FlagType::kString, "Output format: table or json; ps and volumes also accept a Go template",
     "table"},
    {"quiet", 'q', FlagType::kBool, "Print only IDs or names"},
};
constexpr Flag kKill[] = {
    {"remove-orphans", 0, FlagType::kBool,
     "Also kill containers of services that are no longer in the Compose file"},
    {"signal", 's', FlagType::kString, "Signal to send to the containers", "SIGKILL"},
};
constexpr Flag kLogs[] = {
    {"follow", 'f', FlagType::kBool, "Keep streaming new log lines"},
    {"no-color", 0, FlagType::kBool, "Print logs without colors"},
    {"no-log-prefix", 0, FlagType::kBool, "Do not prefix log lines with the container name"},
    {"since", 0, FlagType::kString, "Show logs since this timestamp or relative time, such as 42m"},
    {"tail", 'n', FlagType::kString,
     "Show only this many of the most recent lines of each container (default all)"},
    {"timestamps", 't', FlagType::kBool, "Prefix each log line with its timestamp"},
    {"until", 0, FlagType::kString, "Show logs before this timestamp or relative time, such as 42m"},
};
constexpr Flag kProjects[] = {
    {"all", 'a', FlagType::kBool, "Include stopped projects"},
    {"filter", 0, FlagType::kFilter, "Show only projects whose name contains this text (name=TEXT)"},
};
constexpr Flag kPort[] = {{"protocol", 0, FlagType::kString, "Protocol of the port: tcp or udp", "tcp"}};
constexpr Flag kContainers[] = {
    {"all", 'a', FlagType::kBool, "Include stopped containers and those of \"compose run\""},
    {"filter", 0, FlagType::kFilter, "Show only containers in this state (status=STATE)"},
    {"no-trunc", 0, FlagType::kBool, "Show full commands instead of truncating them"},
    {"orphans", 0, FlagType::kBool, "Include containers of services that are no longer in the Compose file",
     "true"},
    {"services", 0, FlagType::kBool, "Print only the service names"},
    {"status", 0, FlagType::kStringList,
     "Show only containers in this state, such as running, paused, restarting or exited"},
};
constexpr Flag kPull[] = {
    {"ignore-buildable", 0, FlagType::kBool, "Skip services that have a build section"},
    {"ignore-pull-failures", 0, FlagType::kBool, "Continue with the other images if a pull fails"},
    {"include-deps", 0, FlagType::kBool, "Also pull the images of the services' dependencies"},
    {"policy", 0, FlagType::kString,
     "When to pull an image: always or missing (default: each service's pull_policy, or always)"},
    {"quiet", 'q', FlagType::kBool, "Hide the progress output"},
};
constexpr Flag kPush[] = {
    {"ignore-push-failures", 0, FlagType::kBool, "Continue with the other images if a push fails"},
    {"include-deps", 0, FlagType::kBool, "Also push the images of the services' dependencies"},
    {"quiet", 'q', FlagType::kBool, "Hide the progress output"},
};
constexpr Flag kRestart[] = {
    {"no-deps", 0, FlagType::kBool, "Do not restart the services that depend on these services"}};
constexpr Flag kRemove[] = {
    {"force", 'f', FlagType::kBool, "Skip the confirmation prompt"},
    {"stop", 's', FlagType::kBool, "Stop running containers first, so that they are removed too"},
    {"volumes", 'v', FlagType::kBool, "Also remove the containers' anonymous volumes"},
};
constexpr Flag kRun[] = {
    {"build", 0, FlagType::kBool, "Build the images of the service and its dependencies first"},
    {"cap-add", 0, FlagType::kStringList, "Add a Linux capability, such as NET_ADMIN"},
    {"cap-drop", 0, FlagType::kStringList, "Drop a Linux capability, such as NET_RAW, or ALL"},
    {"detach", 'd', FlagType::kBool, "Run the container in the background and print its ID"},
    {"entrypoint", 0, FlagType::kString, "Run this executable instead of the image's ENTRYPOINT"},
    {"env", 'e', FlagType::kStringList, "Set an environment variable (NAME=VALUE)"},
    {"env-from-file", 0, FlagType::kStringList, "Read environment variables from this file"},
    {"interactive", 'i', FlagType::kBool, "Forward stdin to the command", "true"},
    {"label", 'l', FlagType::kStringList, "Add a label to the container (KEY=VALUE)"},
    {"labels", 0, FlagType::kStringList, "", {}, "label"},
    {"name", 0, FlagType::kString, "Name of the container (default: a generated name)"},
    {"no-deps", 0, FlagType::kBool, "Do not start the service's dependencies"},
    {"no-TTY", 'T', FlagType::kBool, "Do not allocate a terminal (TTY)"},
    {"no-tty", 0, FlagType::kBool, "", {}, "no-TTY"},
    {"publish", 'p', FlagType::kStringList,
     "Publish a container port on the host ([[IP:]HOST_PORT:]CONTAINER_PORT[/PROTOCOL])"},
    {"pull", 0, FlagType::kString,
     "When to pull the image: always, missing or never (default: the service's pull_policy)"},
    {"quiet", 'q', FlagType::kBool, "Hide status messages about the resources that are created"},
    {"quiet-build", 0, FlagType::kBool, "Hide the output of image builds"},
    {"quiet-pull", 0, FlagType::kBool, "Hide the progress of image pulls"},
    {"remove-orphans", 0, FlagType::kBool,
     "Also remove containers of services that are no longer in the Compose file"},
    {"rm", 0, FlagType::kBool, "Remove the container when it exits"},
    {"service-ports", 'P', FlagType::kBool,
     "Publish the ports that the Compose file defines for the service"},
    {"tty", 't', FlagType::kBool,
     "Allocate a terminal (TTY); without this flag, only if the client runs in one", "true"},
    {"use-aliases", 0, FlagType::kBool, "Give the container the service's network aliases"},
    {"user", 'u', FlagType::kString, "Run the command as this user (USER[:GROUP], by name or ID)"},
    {"volume", 'v', FlagType::kStringList, "Mount a volume or host directory (SOURCE:TARGET[:OPTIONS])"},
    {"volumes", 0, FlagType::kStringList, "", {}, "volume"},
    {"workdir", 'w', FlagType::kString, "Run the command in this directory of the container"},
};
constexpr Flag kScale[] = {{"no-deps", 0, FlagType::kBool, "Do not start the services' dependencies"}};
constexpr Flag kStart[] = {
    {"wait", 0, FlagType::kBool,
     "Wait until all containers are healthy, or running if they have no health check"},
    {"wait-timeout", 0, FlagType::kUint,
     "Maximum time in seconds to wait for the services to become healthy (default: no limit)"},
};
constexpr Flag kTimeout[] = {
    {"timeout", 't', FlagType::kInt,
     "Seconds to wait for a container to stop before killing it (default: stop_grace_period, or 10)"}};
constexpr Flag kVersion[] = {
    {"format", 'f', FlagType::kString, "Output format: pretty or json", "pretty"},
    {"short", 0, FlagType::kBool, "Print only the version number"},
};
constexpr Flag kWait[] = {
    {"down-project", 0, FlagType::kBool, "Stop and remove the project when the first container exits"}};
constexpr Flag kWatch[] = {
    {"no-up", 0, FlagType::kBool, "Do not build and start the services before watching"},
    {"prune", 0, FlagType::kBool, "Remove the images that a rebuild replaces", "true"},
    {"quiet", 0, FlagType::kBool, "Hide the output of image builds"},
};

constexpr std::string_view kServices = "[SERVICE...]";
constexpr bool kStopsAtFirstArg = true;

}  // namespace

const std::vector<Subcommand>& subcommands() {
  static const std::vector<Subcommand> kSubcommands = {
      {"attach",
       "SERVICE",
       "Attach the terminal to a running container of a service",
       {cli::kAttachFlags, kIndex},
       attach_command},
      {"build", kServices, "Build the images of services", {kBuild}, build_command},
      {"commit",
       "SERVICE [IMAGE]",
       "Create an image from a service's container",
       {cli::kCommitFlags, kIndex},
       commit_command},
      {"config",
       kServices,
       "Validate the Compose files and print the merged configuration",
       {kConfig},
       config_command},
      {"cp",
       "SOURCE DESTINATION",
       "Copy files between a container (SERVICE:PATH) and the local machine",
       {kCopy, kIndex},
       cp_command},
      {"create",
       kServices,
       "Create the containers of services without starting them",
       {kCreate},
       create_command},
      {"down", kServices, "Stop and remove the project's containers and networks", {kDown}, down_command},
      {"events", kServices, "Stream events of the project's containers", {kEvents}, events_command},
      {"exec",
       "SERVICE COMMAND [ARG...]",
       "Run a command in a running container of a service",
       {kExec, kIndex},
       exec_command,
       kStopsAtFirstArg},
      {"export",
       "SERVICE",
       "Save the filesystem of a service's container as a tar archive",
       {cli::kArchiveOutputFlags, kIndex},
       export_command},
      {"images",
       kServices,
       "List the images that the project's containers use",
       {kListFormat},
       images_command},
      {"kill", kServices, "Kill the containers of services, or send them a signal", {kKill}, kill_command},
      {"logs", kServices, "Show the logs of services", {kLogs, kIndex, cli::kLogHistoryFlags}, logs_command},
      {"ls", "", "List Compose projects", {kProjects, kListFormat}, ls_command},
      {"pause", kServices, "Suspend all processes in the containers of services", {}, pause_command},
      {"port",
       "SERVICE PORT",
       "Show the host address on which a container port is published",
       {kPort, kIndex},
       port_command},
      {"ps", kServices, "List the project's containers", {kContainers, kListFormat}, ps_command},
      {"pull", kServices, "Pull the images of services", {kPull}, pull_command},
      {"push", kServices, "Push the images that the project builds", {kPush}, push_command},
      {"restart", kServices, "Restart the containers of services", {kRestart, kTimeout}, restart_command},
      {"rm", kServices, "Remove the stopped containers of services", {kRemove}, rm_command},
      {"run",
       "SERVICE [COMMAND] [ARG...]",
       "Run a one-off command in a new container of a service",
       {kRun},
       run_command,
       kStopsAtFirstArg},
      {"scale", "SERVICE=REPLICAS...", "Set the number of containers of services", {kScale}, scale_command},
      {"start", kServices, "Start the existing containers of services", {kStart}, start_command},
      {"stats",
       kServices,
       "Show the live resource usage of the project's containers",
       {cli::kStatsFlags},
       stats_command},
      {"stop", kServices, "Stop the containers of services without removing them", {kTimeout}, stop_command},
      {"top", kServices, "List the processes in the project's containers", {}, top_command},
      {"unpause", kServices, "Resume the paused containers of services", {}, unpause_command},
      {"up",
       kServices,
       "Create or update the project's containers, and start them",
       {kUp, kCreate, kForeground},
       up_command},
      {"version", "", "Show the Compose version", {kVersion}, version_command},
      {"volumes", kServices, "List the project's volumes", {kListFormat}, volumes_command},
      {"wait",
       "SERVICE [SERVICE...]",
       "Wait for the containers of services to exit, and return the last exit code",
       {kWait},
       wait_command},
      {"watch",
       kServices,
       "Watch source files and update the containers when they change",
       {kWatch},
       watch_command},
  };
  return kSubcommands;
}

cli::Command to_cli_command(const Subcommand& subcommand) {
  return {subcommand.name,  "",      subcommand.arguments,         subcommand.help,
          subcommand.flags, nullptr, subcommand.stops_at_first_arg};
}

std::vector<cli::Flags> flags_of(const Subcommand& subcommand) {
  std::vector<cli::Flags> out(subcommand.flags.begin(), subcommand.flags.end());
  out.emplace_back(kCommonFlags);
  return out;
}

}  // namespace panal::compose
