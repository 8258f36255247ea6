#include "cli/compose/completion.h"

#include <algorithm>

#include "cli/command/help.h"
#include "cli/command/parse.h"
#include "cli/compose/commands/commands.h"
#include "cli/compose/compose.h"

namespace panal::compose {

// Returns the services of the project that the command line selects, or none if it cannot be loaded.
static std::set<std::string> service_names(const Args& global, const std::string& subcommand) {
  std::set<std::string> out;
  const LoadOptions options = load_options_from(global);
  if (std::ranges::find(options.files, "-") != options.files.end())
    return out;  // Standard input is not available during completion.
  const auto project = load_project(options, read_project_file);
  if (!project) return out;
  for (const YamlNode* services : {&project->section("services"), &project->disabled_services}) {
    for (const YamlEntry& service : services->entries)
      // The arguments of `scale` have the form SERVICE=REPLICAS.
      out.insert(service.key + (subcommand == "scale" ? "=" : ""));
  }
  return out;
}

std::set<std::string> completions(const std::vector<std::string>& arguments, const std::string& last) {
  std::set<std::string> out;
  std::string ignored_notices;
  const bool wants_flags = last.starts_with('-');
  // Parsing stops at the first positional argument, which is the subcommand.
  const auto global =
      cli::parse_args(arguments, std::array{global_flags()}, /*stop_at_positional=*/true, ignored_notices);
  if (!global) return out;
  if (global->positional.empty()) {
    if (wants_flags) return cli::flag_names(std::array{global_flags()});
    for (const Subcommand& subcommand : subcommands()) out.emplace(subcommand.name);
    return out;
  }
  const auto subcommand = std::ranges::find(subcommands(), global->positional[0], &Subcommand::name);
  if (subcommand == subcommands().end()) return out;
  const std::vector<cli::Flags> flags = flags_of(*subcommand);
  if (wants_flags) return cli::flag_names(flags);
  const std::vector<std::string> rest(global->positional.begin() + 1, global->positional.end());
  const auto parsed = cli::parse_args(rest, flags, subcommand->stops_at_first_arg, ignored_notices);
  const bool wants_service =
      parsed &&
      cli::find_placeholder(to_cli_command(*subcommand), parsed->positional.size()).starts_with("SERVICE");
  return wants_service ? service_names(*global, std::string(subcommand->name)) : out;
}

}  // namespace panal::compose
