#include "cli/compose/commands/selection.h"
#include "cli/compose/swarm/removal.h"
#include "client/swarm.h"
#include "compose/dependencies.h"

#include <algorithm>
#include <set>

namespace panal::compose {

// A project without local containers may have been deployed with `up --swarm`.
static void warn_if_deployed_as_stack(const Context& ctx, const std::string& name) {
  const auto services = ctx.client.services().list(stack_filter(name));
  if (!services || services->empty()) return;
  warn(name + " is deployed as a swarm stack. Use `panal stack ps " + name +
       "` to list its tasks, `panal service logs` to read their logs, and `panal compose down --swarm` to "
       "remove it");
}

Result<ProjectState> load_project_state(const CommandContext& ctx) {
  ProjectState out;
  auto project = load_command_project(ctx, ctx.args.positional);
  if (project) {
    out.project = std::move(*project);
  } else {
    // Without a Compose file, a project that the user has named can still be managed through its labels.
    const bool is_named =
        !ctx.load_options.name.empty() || ctx.load_options.environment.contains("COMPOSE_PROJECT_NAME");
    if (!is_named || project.error().code != Code::kNotFound || !ctx.load_options.files.empty())
      return fail(project.error());
    out.project.name = ctx.load_options.name.empty() ? ctx.load_options.environment.at("COMPOSE_PROJECT_NAME")
                                                     : ctx.load_options.name;
    out.has_files = false;
  }
  TRY(out.containers, list_project_containers(ctx, out.project.name));
  if (out.containers.empty() && !ctx.args.get_bool("swarm")) warn_if_deployed_as_stack(ctx, out.project.name);
  return out;
}

Result<std::vector<std::string>> select_services(const Project& project,
                                                 const std::vector<std::string>& names,
                                                 Dependencies dependencies) {
  std::set<std::string> selected;
  std::vector<std::string> pending = names;
  while (!pending.empty()) {
    const std::string name = pending.back();
    pending.pop_back();
    const YamlNode* service = project.find_service(name);
    if (!service) return fail(Code::kNotFound, "no such service: " + name);
    if (!selected.insert(name).second || dependencies == Dependencies::kExcluded) continue;
    // A dependency that is disabled or undefined is skipped here.
    for (const Dependency& dependency : dependencies_of(*service))
      if (project.find_service(dependency.service)) pending.push_back(dependency.service);
  }
  std::vector<std::string> out = dependency_order(project.section("services"));
  std::erase_if(out, [&](const std::string& name) { return !names.empty() && !selected.contains(name); });
  return out;
}

Result<std::vector<ProjectContainer>> select_containers(const CommandContext& ctx,
                                                        const ProjectState& state) {
  const std::vector<std::string>& names = ctx.args.positional;
  for (const std::string& name : names) {
    const bool has_container =
        std::ranges::find(state.containers, name, &ProjectContainer::service) != state.containers.end();
    // A service that the files do not define is still valid if it has containers.
    if (!has_container && !state.project.find_service(name))
      return fail(Code::kNotFound, "no such service: " + name);
  }
  std::vector<ProjectContainer> out = state.containers;
  std::erase_if(out, [&](const ProjectContainer& container) {
    return container.is_one_off ||
           (!names.empty() && std::ranges::find(names, container.service) == names.end());
  });
  return out;
}

Result<ProjectContainer> select_one_container(const CommandContext& ctx, const ProjectState& state,
                                              const std::string& service) {
  const auto index = ctx.args.get_int("index");
  for (const ProjectContainer& container : state.containers) {
    if (container.service != service || container.is_one_off) continue;
    if (index ? container.number == index : container.is_running()) return container;
  }
  return fail(Code::kNotFound, "service \"" + service + "\" is not running" +
                                   (index ? " container #" + std::to_string(index) : ""));
}

}  // namespace panal::compose
