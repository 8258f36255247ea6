#include <algorithm>

#include "base/text.h"
#include "cli/command/command.h"
#include "cli/command/tables.h"

namespace panal::cli {

std::span<const Table> all_commands() {
  static const Table kAll[] = {
      container_commands(), container_streams(), image_commands(),   network_commands(),
      volume_commands(),    system_commands(),   context_commands(), swarm_commands(),
      node_commands(),      service_commands(),  stack_commands(),   secret_commands(),
      config_commands(),    care_commands(),     page_commands(),    doctor_commands(),
  };
  return kAll;
}

std::string_view group_help(std::string_view group) {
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
      {"secret", "Manage secrets, such as passwords and keys, for services"},
      {"config", "Manage configuration files for services"},
  };
  const auto found = std::ranges::find(kGroups, group, &std::pair<std::string_view, std::string_view>::first);
  return found == std::end(kGroups) ? "" : found->second;
}

/// How many of the words are this command's name, as it is or by an alias.
static size_t matches(const Command& command, const std::string& one, const std::string& two) {
  const auto is = [&](std::string_view name) -> size_t {
    return name.empty() ? 0 : name == two ? 2 : name == one ? 1 : 0;
  };
  size_t taken = is(command.name);
  for (const auto& alias : split(command.aliases, ',')) taken = std::max(taken, is(trim(alias)));
  return taken;
}

const Command* find_command(std::vector<std::string>& words) {
  if (words.empty()) return nullptr;
  const std::string two = words.size() > 1 ? words[0] + " " + words[1] : "";
  for (const Table& table : all_commands())
    for (const Command& command : table)
      if (const size_t taken = matches(command, words[0], two)) {
        words.erase(words.begin(), words.begin() + static_cast<long>(taken));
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
  for (const auto& word : split(command.arguments, ' ')) {
    if (word.empty()) continue;
    if (word[0] != '[' && word != "OPTIONS]") ++out.least;
    ++out.most;
    if (word.ends_with("...]") || word == "OPTIONS]") {
      out.most = std::string::npos;
      break;
    }
  }
  return out;
}

}  // namespace panal::cli
