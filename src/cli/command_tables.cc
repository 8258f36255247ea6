// Combines the command tables of all groups, and finds commands by name.
#include <algorithm>

#include "base/text.h"
#include "cli/command/command.h"
#include "cli/command/tables.h"

namespace panal::cli {

std::span<const CommandTable> all_commands() {
  static const CommandTable kTables[] = {
      container_commands(),
      container_stream_commands(),
      image_commands(),
      network_commands(),
      volume_commands(),
      cluster_volume_commands(),
      volume_data_commands(),
      system_commands(),
      context_commands(),
      swarm_commands(),
      node_commands(),
      service_commands(),
      deploy_commands(),
      git_commands(),
      stack_commands(),
      secret_commands(),
      config_commands(),
      swarm_maintenance_commands(),
      floating_address_commands(),
      swarm_upgrade_commands(),
      migrate_commands(),
      backup_commands(),
      alert_commands(),
      user_commands(),
      web_login_commands(),  // "ui enable" must match before "ui".
      ui_commands(),
      doctor_commands(),
      status_commands(),
      timeline_commands(),
      ingress_commands(),
      ingress_settings_commands(),
      ingress_traefik_commands(),
  };
  return kTables;
}

std::string_view group_description(std::string_view group) {
  static constexpr std::pair<std::string_view, std::string_view> kGroups[] = {
      {"container", "Manage containers on this node"},
      {"image", "Manage images"},
      {"builder", "Build images and manage the build cache"},
      {"network", "Manage networks"},
      {"volume", "Manage volumes, which store persistent data"},
      {"system", "Show daemon information and free disk space"},
      {"context", "Manage saved connections to daemons"},
      {"swarm", "Create, join and configure a swarm"},
      {"node", "Manage the nodes of the swarm"},
      {"service", "Manage swarm services"},
      {"stack", "Deploy and manage groups of services from Compose files"},
      {"stack data", "Manage the checkpoints of projects, and their data that was set aside"},
      {"git", "Manage the Git repositories that the swarm follows"},
      {"ingress", "Serve services by host name, over HTTP and HTTPS"},
      {"secret", "Manage secrets, such as passwords and keys, for services"},
      {"config", "Manage configuration files for services"},
      {"backup", "Back up the swarm's state, volumes and images, and restore them"},
      {"user", "Give people and pipelines limited access"},
      {"ui", "Open the web UI in a browser, or keep it always on"},
      {"alerts", "Send problems to a chat, a phone or a mailbox"},
      {"migrate", "Switch from Docker to Panal, and back"},
  };
  const auto found = std::ranges::find(kGroups, group, &std::pair<std::string_view, std::string_view>::first);
  return found == std::end(kGroups) ? "" : found->second;
}

std::string find_group(std::vector<std::string>& args) {
  std::string group;
  for (; !args.empty(); args.erase(args.begin())) {
    std::string longer = group.empty() ? args[0] : group + " " + args[0];
    if (group_description(longer).empty()) break;
    group = std::move(longer);
  }
  return group;
}

// Returns how many arguments spell the name, or 0.
static size_t match_name(std::string_view name, std::span<const std::string> args) {
  for (size_t count = 0; count < args.size() && !name.empty(); ++count) {
    const size_t end = name.find(' ');
    if (args[count] != name.substr(0, end)) break;
    if (end == name.npos) return count + 1;
    name.remove_prefix(end + 1);
  }
  return 0;
}

// Returns how many arguments spell the command's name or one of its aliases.
static size_t count_matching_args(const Command& command, std::span<const std::string> args) {
  size_t matched = match_name(command.name, args);
  for (const auto& alias : split(command.aliases, ','))
    matched = std::max(matched, match_name(trim(alias), args));
  return matched;
}

const Command* find_command(std::vector<std::string>& args) {
  for (const CommandTable& table : all_commands())
    for (const Command& command : table)
      if (const size_t matched = count_matching_args(command, args)) {
        args.erase(args.begin(), args.begin() + static_cast<long>(matched));
        return &command;
      }
  return nullptr;
}

std::string shortest_name(const Command& command) {
  std::string best(command.name);
  for (const auto& alias : split(command.aliases, ','))
    if (!trim(alias).empty() && !trim(alias).contains(' ')) return std::string(trim(alias));
  return best;
}

ArgumentCount argument_count(const Command& command) {
  ArgumentCount out;
  for (const auto& token : split(command.arguments, ' ')) {
    if (token.empty()) continue;
    // "OPTIONS]" is the second half of "[ps OPTIONS]", which is optional and takes any number of arguments.
    if (token[0] != '[' && token != "OPTIONS]") ++out.min;
    ++out.max;
    if (token.ends_with("...") || token.ends_with("...]") || token == "OPTIONS]") {
      out.max = std::string::npos;
      break;
    }
  }
  return out;
}

}  // namespace panal::cli
