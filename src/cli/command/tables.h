// Declares the command table of each group, and the flags that groups share. Each table is defined next to
// its handlers.
#pragma once
#include "cli/command/command.h"

namespace panal::cli {

inline constexpr Flag kJsonInspectFlags[] = {
    {"format", 'f', FlagType::kString, "Output format: json or a Go template (default json)"}};
inline constexpr Flag kTaskListFlags[] = {
    {"no-resolve", 0, FlagType::kBool, "Show IDs instead of service and node names"},
    {"no-trunc", 0, FlagType::kBool, "Show full IDs and error messages instead of truncating them"},
};
inline constexpr Flag kPrettyInspectFlags[] = {
    {"format", 'f', FlagType::kString, "Output format: json or a Go template (default json)"},
    {"pretty", 0, FlagType::kBool, "Print a human-readable summary instead of JSON"},
};
inline constexpr Flag kAttachFlags[] = {
    {"detach-keys", 0, FlagType::kString,
     "Key sequence that detaches from the container (default ctrl-p,ctrl-q)"},
    {"no-stdin", 0, FlagType::kBool, "Do not forward stdin to the container"},
    {"sig-proxy", 0, FlagType::kBool, "Forward signals, such as Ctrl+C, to the container's main process",
     "true"},
};
inline constexpr Flag kCommitFlags[] = {
    {"author", 'a', FlagType::kString, "Author to record in the image"},
    {"change", 'c', FlagType::kStringList,
     "Apply a Dockerfile instruction to the new image, such as \"ENV DEBUG=1\""},
    {"message", 'm', FlagType::kString, "Comment to record in the image history"},
    {"pause", 'p', FlagType::kBool, "Pause the container while the image is created", "true"},
};
inline constexpr Flag kStatsFlags[] = {
    {"all", 'a', FlagType::kBool, "Include stopped containers"},
    {"format", 0, FlagType::kString, "Output format: table, json or a Go template (default table)"},
    {"no-stream", 0, FlagType::kBool, "Print one sample and exit"},
    {"no-trunc", 0, FlagType::kBool, "Show full IDs instead of truncating them"},
};
inline constexpr Flag kArchiveOutputFlags[] = {
    {"output", 'o', FlagType::kString, "Write the archive to this file instead of stdout"}};
inline constexpr Flag kHealthFlags[] = {
    {"health-cmd", 0, FlagType::kString,
     "Health check command; exit code 0 means healthy (default: the image's HEALTHCHECK)"},
    {"health-interval", 0, FlagType::kDuration, "Time between health checks (default 30s)"},
    {"health-retries", 0, FlagType::kInt,
     "Number of failed health checks in a row that mark the container unhealthy (default 3)"},
    {"health-start-interval", 0, FlagType::kDuration,
     "Time between health checks during --health-start-period (default 5s)"},
    {"health-start-period", 0, FlagType::kDuration,
     "Time after startup during which failed health checks are not counted (default 0s)"},
    {"health-timeout", 0, FlagType::kDuration,
     "Time after which a running health check counts as failed (default 30s)"},
    {"no-healthcheck", 0, FlagType::kBool, "Disable the image's health check"},
};

CommandTable container_commands();
// Returns run, create, start, attach and exec. container_commands() has the other container commands.
CommandTable container_stream_commands();
CommandTable image_commands();
CommandTable network_commands();
CommandTable volume_commands();
CommandTable cluster_volume_commands();
CommandTable volume_data_commands();
CommandTable system_commands();
CommandTable context_commands();
CommandTable swarm_commands();
CommandTable node_commands();
CommandTable service_commands();
CommandTable deploy_commands();
CommandTable git_commands();
CommandTable stack_commands();
CommandTable secret_commands();
CommandTable config_commands();
CommandTable swarm_maintenance_commands();
CommandTable floating_address_commands();
CommandTable swarm_upgrade_commands();
CommandTable migrate_commands();
CommandTable backup_commands();
CommandTable alert_commands();
CommandTable user_commands();
CommandTable web_login_commands();
CommandTable ui_commands();
CommandTable doctor_commands();
CommandTable status_commands();
CommandTable timeline_commands();
CommandTable ingress_commands();
CommandTable ingress_settings_commands();
CommandTable ingress_traefik_commands();

}  // namespace panal::cli
