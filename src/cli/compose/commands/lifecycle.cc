// Implements the commands that start, stop and remove existing containers: down, stop, start, restart, kill,
// pause, unpause and rm.
#include <algorithm>
#include <cstdio>
#include <set>

#include "cli/compose/operations/stack_deploy.h"
#include "cli/compose/operations/startup.h"
#include "cli/compose/selection.h"
#include "compose/plan/convert.h"
#include "compose/plan/labels.h"

namespace panal::compose {
namespace {

// Sends the same request for each selected container that is in one of `states`.
Result<int> apply_to_containers(CommandContext& ctx, const std::string& action,
                                std::initializer_list<std::string_view> states, const std::string& status) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(std::vector<ProjectContainer> containers, select_containers(ctx, state));
  std::erase_if(containers, [&](const ProjectContainer& container) {
    return std::ranges::find(states, container.state) == states.end();
  });
  TRYV(for_each_parallel(containers, [&](const ProjectContainer& container) -> Result<> {
    TRYV(post(ctx.api, "/containers/" + container.id + "/" + action));
    report_progress("Container", container.name, status);
    return {};
  }));
  return 0;
}

Result<> remove_images(CommandContext& ctx, const Project& project, const std::string& scope) {
  for (const YamlEntry& service : project.section("services").entries) {
    if (scope == "local" && service.value.find("image")) continue;
    const std::string image = service_image(project, service.key);
    const auto result = ctx.api.call("DELETE", "/images/" + url_encode(image));
    if (!result && result.error().code != Code::kNotFound && result.error().code != Code::kConflict)
      return fail(result.error());
    if (!result && result.error().code == Code::kConflict) warn("image " + image + " is in use");
    if (result) report_progress("Image", image, "Removed");
  }
  return {};
}

// Finds the project's resources by label, which also works without a Compose file. `kind` is "networks" or
// "volumes".
Result<std::vector<std::string>> list_resource_names(CommandContext& ctx, const std::string& kind,
                                                     const std::string& project) {
  TRY(const Json response, get(ctx.api, "/" + kind + "?" + label_filter({label::kProject + "=" + project})));
  const Json& list = kind == "volumes" ? response.at("Volumes") : response;
  std::vector<std::string> out;
  if (!list.is_array()) return out;
  for (const Json& item : list.get_array()) out.push_back(str(item.at("Name")));
  return out;
}

}  // namespace

static Result<> remove_orphans(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  std::vector<ProjectContainer> orphans = state.containers;
  std::erase_if(orphans, [&](const ProjectContainer& container) {
    return container.is_one_off || state.project.section("services").find(container.service) ||
           state.project.disabled_services.find(container.service);
  });
  return for_each_parallel(orphans, [&](const ProjectContainer& container) {
    return remove_container(ctx.api, container, false);
  });
}

static Result<int> remove_from_swarm(CommandContext& ctx, const std::string& stack) {
  const auto unsupported = [&](const std::string& what, const std::string& reason) {
    return fail(Code::kUnsupported, what + " is not supported with --swarm: " + reason);
  };
  if (ctx.args.get_bool("volumes"))
    return unsupported("--volumes", "run `panal volume rm` on each node instead");
  if (!ctx.args.get("rmi").empty()) return unsupported("--rmi", "run `panal image rm` on each node instead");
  if (ctx.args.has("timeout"))
    return unsupported("--timeout", "set stop_grace_period in the Compose file instead");
  if (!ctx.args.positional.empty())
    return unsupported("a service name", "use `panal service rm` to remove a single service");
  return remove_stack(ctx, stack);
}

Result<int> down_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  if (ctx.args.get_bool("swarm")) return remove_from_swarm(ctx, state.project.name);
  const Args& args = ctx.args;
  const std::string rmi = args.get("rmi");
  if (!rmi.empty() && rmi != "all" && rmi != "local")
    return fail(Code::kInvalid, "invalid value for --rmi: \"" + rmi + "\"");
  const YamlNode& services = state.project.section("services");
  TRY(std::vector<ProjectContainer> containers, select_containers(ctx, state));
  if (args.positional.empty()) {
    containers = state.containers;
    std::erase_if(containers, [&](const ProjectContainer& container) {
      const bool is_orphan =
          container.is_one_off || (state.has_files && !services.find(container.service) &&
                                   !state.project.disabled_services.find(container.service));
      return is_orphan && !args.get_bool("remove-orphans");
    });
  }
  TRYV(stop_in_dependency_order(ctx.api, containers, services, args.get("timeout")));
  TRYV(for_each_parallel(containers, [&](const ProjectContainer& container) {
    return remove_container(ctx.api, container, args.get_bool("volumes"));
  }));
  if (!rmi.empty()) TRYV(remove_images(ctx, state.project, rmi));
  if (!args.positional.empty()) return 0;
  TRY(const std::vector<std::string> networks, list_resource_names(ctx, "networks", state.project.name));
  for (const std::string& name : networks) {
    const auto result = remove(ctx.api, "/networks/" + url_encode(name));
    if (result) report_progress("Network", name, "Removed");
    if (!result) warn("failed to remove network " + name + ": " + result.error().message);
  }
  if (!args.get_bool("volumes")) return 0;
  // Only volumes with the project's label are removed, so external volumes are kept.
  TRY(const std::vector<std::string> volumes, list_resource_names(ctx, "volumes", state.project.name));
  for (const std::string& name : volumes) {
    const auto result = remove(ctx.api, "/volumes/" + url_encode(name));
    if (result) report_progress("Volume", name, "Removed");
    if (!result) warn("failed to remove volume " + name + ": " + result.error().message);
  }
  return 0;
}

Result<int> stop_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(const std::vector<ProjectContainer> containers, select_containers(ctx, state));
  TRYV(stop_in_dependency_order(ctx.api, containers, state.project.section("services"),
                                ctx.args.get("timeout")));
  return 0;
}

Result<int> start_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(const std::vector<ProjectContainer> containers, select_containers(ctx, state));
  if (containers.empty()) return fail(Code::kNotFound, "no container to start");
  const YamlNode& services = state.project.section("services");
  std::set<std::string> names;
  for (const ProjectContainer& container : containers) names.insert(container.service);
  std::vector<std::string> defined = ctx.args.positional;
  std::erase_if(defined, [&](const std::string& name) { return !services.find(name); });
  if (!defined.empty()) {
    TRY(const auto needed, select_services(state.project, defined, Dependencies::kIncluded));
    names.insert(needed.begin(), needed.end());
  }
  const StartOptions options{.services = {names.begin(), names.end()},
                             .requires_containers = true,
                             .timeout_seconds = static_cast<int>(ctx.args.get_int("wait-timeout"))};
  TRYV(start_services(ctx.api, state.project, options));
  if (ctx.args.get_bool("wait"))
    TRYV(wait_until_ready(ctx.api, state.project, options.services, options.timeout_seconds));
  return 0;
}

Result<int> restart_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(std::vector<ProjectContainer> containers, select_containers(ctx, state));
  const YamlNode& services = state.project.section("services");
  if (!ctx.args.positional.empty() && !ctx.args.get_bool("no-deps")) {
    for (const ProjectContainer& container : state.containers) {
      const YamlNode* service = services.find(container.service);
      const YamlNode* depends_on = service ? service->find("depends_on") : nullptr;
      const bool restarts_with_dependency =
          depends_on && std::ranges::any_of(depends_on->entries, [&](const YamlEntry& dependency) {
            return is_enabled(dependency.value, "restart") &&
                   std::ranges::find(ctx.args.positional, dependency.key) != ctx.args.positional.end();
          });
      const bool is_selected =
          std::ranges::find(containers, container.id, &ProjectContainer::id) != containers.end();
      if (restarts_with_dependency && !is_selected && !container.is_one_off && container.state == "running")
        containers.push_back(container);
    }
  }
  TRYV(stop_in_dependency_order(ctx.api, containers, services, ctx.args.get("timeout")));
  for (const std::string& name : dependency_order(services)) {
    for (const ProjectContainer& container : containers) {
      if (container.service == name) TRYV(start_container(ctx.api, container, state.project));
    }
  }
  for (const ProjectContainer& container : containers) {
    if (!services.find(container.service)) TRYV(start_container(ctx.api, container, state.project));
  }
  return 0;
}

Result<int> kill_command(CommandContext& ctx) {
  if (ctx.args.get_bool("remove-orphans")) TRYV(remove_orphans(ctx));
  const std::string signal = ctx.args.get("signal");
  return apply_to_containers(ctx, "kill?signal=" + url_encode(signal), {"running", "paused", "restarting"},
                             "Killed");
}
Result<int> pause_command(CommandContext& ctx) {
  return apply_to_containers(ctx, "pause", {"running"}, "Paused");
}
Result<int> unpause_command(CommandContext& ctx) {
  return apply_to_containers(ctx, "unpause", {"paused"}, "Unpaused");
}

Result<int> rm_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(std::vector<ProjectContainer> containers, select_containers(ctx, state));
  if (ctx.args.get_bool("stop")) {
    TRYV(stop_in_dependency_order(ctx.api, containers, state.project.section("services"), ""));
  } else {
    std::erase_if(containers, [](const ProjectContainer& container) {
      return container.state == "running" || container.state == "paused";
    });
  }
  if (containers.empty()) {
    std::fputs("No stopped containers\n", stderr);
    return 0;
  }
  if (!ctx.args.get_bool("force")) {
    std::string names;
    for (const ProjectContainer& container : containers)
      names += (names.empty() ? "" : ", ") + container.name;
    std::fprintf(stderr, "? Going to remove %s (y/N) ", names.c_str());
    const int confirmation = std::getchar();
    if (confirmation != 'y' && confirmation != 'Y') return 0;
  }
  TRYV(for_each_parallel(containers, [&](const ProjectContainer& container) {
    return remove_container(ctx.api, container, ctx.args.get_bool("volumes"));
  }));
  return 0;
}

}  // namespace panal::compose
