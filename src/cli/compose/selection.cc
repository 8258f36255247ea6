#include "cli/compose/selection.h"

#include <algorithm>
#include <set>

#include "base/text.h"
#include "compose/spec/map_index.h"
#include "compose/stack/stack.h"

namespace panal::compose {

// A project without local containers may have been deployed with `up --swarm`.
static void warn_if_deployed_as_stack(const Api& api, const std::string& name) {
  const auto services = get(api, "/services?" + label_filter({kStackLabel + "=" + name}));
  if (!services || !services->is_array() || services->get_array().empty()) return;
  warn(name + " is deployed as a swarm stack. Use `panal stack ps " + name +
       "` to list its tasks, `panal service logs` to read their logs, and `panal compose down --swarm` to "
       "remove it");
}

Result<ProjectState> load_project_state(CommandContext& ctx) {
  ProjectState out;
  auto project = compose::load_command_project(ctx, ctx.args.positional);
  if (project) {
    out.project = std::move(*project);
  } else {
    const bool is_named =
        !ctx.load_options.name.empty() || ctx.load_options.environment.contains("COMPOSE_PROJECT_NAME");
    if (!is_named || project.error().code != Code::kNotFound || !ctx.load_options.files.empty())
      return fail(project.error());
    out.project.name = ctx.load_options.name.empty() ? ctx.load_options.environment.at("COMPOSE_PROJECT_NAME")
                                                     : ctx.load_options.name;
    out.has_files = false;
  }
  TRY(out.containers, list_project_containers(ctx.api, out.project.name));
  if (out.containers.empty() && !ctx.args.get_bool("swarm"))
    warn_if_deployed_as_stack(ctx.api, out.project.name);
  return out;
}

Result<std::vector<std::string>> select_services(const Project& project,
                                                 const std::vector<std::string>& names,
                                                 Dependencies dependencies) {
  const YamlNode& services = project.section("services");
  std::set<std::string> selected;
  std::vector<std::string> pending = names;
  while (!pending.empty()) {
    const std::string name = pending.back();
    pending.pop_back();
    const YamlNode* service = find_sorted(services, name);
    if (!service) return fail(Code::kNotFound, "no such service: " + name);
    if (!selected.insert(name).second || dependencies == Dependencies::kExcluded) continue;
    const YamlNode* depends_on = service->find("depends_on");
    for (const YamlEntry& dependency : depends_on ? depends_on->entries : std::vector<YamlEntry>()) {
      if (find_sorted(services, dependency.key)) pending.push_back(dependency.key);
    }
  }
  std::vector<std::string> out = dependency_order(services);
  std::erase_if(out, [&](const std::string& name) { return !names.empty() && !selected.contains(name); });
  return out;
}

Result<std::vector<ProjectContainer>> select_containers(CommandContext& ctx, const ProjectState& state) {
  const std::vector<std::string>& names = ctx.args.positional;
  for (const std::string& name : names) {
    const bool has_container =
        std::ranges::find(state.containers, name, &ProjectContainer::service) != state.containers.end();
    if (!has_container && !state.project.section("services").find(name))
      return fail(Code::kNotFound, "no such service: " + name);
  }
  std::vector<ProjectContainer> out = state.containers;
  std::erase_if(out, [&](const ProjectContainer& container) {
    return container.is_one_off ||
           (!names.empty() && std::ranges::find(names, container.service) == names.end());
  });
  return out;
}

Result<ProjectContainer> select_one_container(CommandContext& ctx, const ProjectState& state,
                                              const std::string& service) {
  const auto index = ctx.args.get_int("index");
  for (const ProjectContainer& container : state.containers) {
    if (container.service != service || container.is_one_off) continue;
    if (index ? container.number == index : container.state == "running") return container;
  }
  return fail(Code::kNotFound, "service \"" + service + "\" is not running" +
                                   (index ? " container #" + std::to_string(index) : ""));
}

}  // namespace panal::compose
