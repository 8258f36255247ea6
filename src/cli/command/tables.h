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
CommandTable stack_commands();
CommandTable secret_commands();
CommandTable config_commands();
CommandTable swarm_maintenance_commands();
CommandTable ui_commands();
CommandTable doctor_commands();
CommandTable ingress_commands();
CommandTable ingress_settings_commands();
CommandTable ingress_traefik_commands();

}  // namespace panal::cli
