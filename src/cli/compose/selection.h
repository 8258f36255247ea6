// Which containers a command is about.
#pragma once
#include "cli/compose/operations/lifecycle.h"

namespace panal::compose {

/// A project as its files say; or, with -p alone and no file, as the engine knows it.
struct ProjectState {
  Project project;
  bool has_files = true;
  std::vector<ProjectContainer> containers;
};
Result<ProjectState> load_project_state(CommandContext& ctx);

enum class Dependencies { kExcluded, kIncluded };
/// Services of a project in the order of what depends on what: those that are named, all without names.
Result<std::vector<std::string>> select_services(const Project& project,
                                                 const std::vector<std::string>& names,
                                                 Dependencies dependencies);

/// Those of the services that are named, all without names; none of `run`.
Result<std::vector<ProjectContainer>> select_containers(CommandContext& ctx, const ProjectState& state);
/// One of a service: --index, or the lowest number that runs.
Result<ProjectContainer> select_one_container(CommandContext& ctx, const ProjectState& state,
                                              const std::string& service);

}  // namespace panal::compose
