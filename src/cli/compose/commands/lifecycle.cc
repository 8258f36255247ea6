// Implements the commands that start, stop and remove existing containers: down, stop, start, restart, kill,
// pause, unpause and rm.
#include <algorithm>
#include <cstdio>
#include <set>

#include "base/text.h"
#include "cli/command/session.h"
#include "cli/compose/commands/command_context.h"
#include "cli/compose/commands/commands.h"
#include "cli/compose/operations/lifecycle.h"
#include "cli/compose/operations/startup.h"
#include "cli/compose/swarm/removal.h"
#include "client/images.h"
#include "client/networks.h"
#include "client/volumes.h"
#include "compose/dependencies.h"
#include "compose/plan/convert.h"

namespace panal::compose {
namespace {

enum class Orphans { kSkip, kInclude };

// Whether a command for the whole project leaves the container alone, because none of its service's profiles
// is enabled. With -p and without -f, Docker Compose reads no file, and so acts on every profile.
bool is_spared_by_profile(const CommandContext& ctx, const ProjectState& state,
                          const ProjectContainer& container) {
  if (!ctx.load_options.name.empty() && ctx.load_options.files.empty()) return false;
  return state.project.defines_service(container.service) && !state.project.find_service(container.service);
}

// Returns the containers that a lifecycle command acts on. As in Compose, a command for the whole project
// skips inactive profiles, and orphans, which are containers of services that the files no longer define,
// unless `orphans` includes them.
Result<std::vector<ProjectContainer>> select_targets(const CommandContext& ctx, const ProjectState& state,
                                                     Orphans orphans = Orphans::kSkip) {
  TRY(std::vector<ProjectContainer> containers, select_containers(ctx, state));
  if (orphans == Orphans::kSkip && ctx.args.positional.empty())
    std::erase_if(containers, [&](const ProjectContainer& container) {
      return state.is_orphan(container) || is_spared_by_profile(ctx, state, container);
    });
  return containers;
}

// Sends the same request for each selected container that is in one of `states`. `status` is the text that
// reports each success, such as "Paused".
Result<int> apply_to_containers(const CommandContext& ctx, std::initializer_list<std::string_view> states,
                                Orphans orphans, const std::string& status,
                                const std::function<Result<>(const std::string& id)>& request) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(std::vector<ProjectContainer> containers, select_targets(ctx, state, orphans));
  std::erase_if(containers, [&](const ProjectContainer& container) {
    return std::ranges::find(states, container.state) == states.end();
  });
  TRYV(for_each_parallel(ctx, containers, [&](const ProjectContainer& container) -> Result<> {
    TRYV(request(container.id));
    ctx.report("Container", container.name, status);
    return {};
  }));
  return 0;
}

// Removes the images of the `selected` services, or of all if it is empty. `scope` is the value of --rmi,
// where "local" keeps the images that a service names with `image`.
Result<> remove_images(const Context& ctx, const Project& project, const std::vector<std::string>& selected,
                       const std::string& scope) {
  for (const YamlEntry& service : project.section("services").entries) {
    if (!selected.empty() && std::ranges::count(selected, service.key) == 0) continue;
    if (scope == "local" && service.value.find("image")) continue;
    const std::string image = service_image(project, service.key);
    const auto result = ctx.client.images().remove(image);
    // The image may never have been built or pulled. A conflict means that a container still uses it.
    if (!result && result.error().code != Code::kNotFound && result.error().code != Code::kConflict)
      return fail(result.error());
    if (!result && result.error().code == Code::kConflict) warn("image " + image + " is in use");
    if (result) ctx.report("Image", image, "Removed");
  }
  return {};
}

// Whether `section` of the active model defines a resource with this name, and no entry calls it external.
bool manages_resource(const Project& project, std::string_view section, const std::string& name) {
  bool is_defined = false;
  for (const YamlEntry& resource : project.section(section).entries) {
    if (resource.value.text_of("name") != name) continue;
    if (is_enabled(resource.value, "external")) return false;
    is_defined = true;
  }
  return is_defined;
}

// Removes the networks or volumes that the project has created and still manages. The label alone decides
// only without a Compose file. A failed removal is only a warning.
template <class Api>
Result<> remove_resources(const Context& ctx, const ProjectState& state, const Api& api,
                          const std::string& kind, std::string_view section) {
  TRY(const auto resources, api.list(project_filter(state.project.name)));
  for (const auto& resource : resources) {
    if (state.has_files && !manages_resource(state.project, section, resource.name)) continue;
    if (const auto removed = ignore_not_found(api.remove(resource.name)))
      ctx.report(kind, resource.name, "Removed");
    else
      warn("failed to remove " + lower(kind) + " " + resource.name + ": " + removed.error().message);
  }
  return {};
}

// --volumes deletes the anonymous volumes only of active services and of those on the command line.
Result<> remove_targets(const CommandContext& ctx, const ProjectState& state,
                        const std::vector<ProjectContainer>& containers) {
  return for_each_parallel(ctx, containers, [&](const ProjectContainer& container) {
    const bool is_selected =
        !state.has_files || !ctx.args.positional.empty() || state.project.find_service(container.service);
    return remove_container(
        ctx, container,
        is_selected && ctx.args.get_bool("volumes") ? AnonymousVolumes::kRemove : AnonymousVolumes::kKeep);
  });
}

// Only the files say which volumes the user wants to keep.
Result<> check_volumes_known(const Args& args, const ProjectState& state) {
  if (!state.load_error || !args.get_bool("volumes")) return {};
  return fail(wrap("--volumes needs the Compose files, which failed to load", *state.load_error));
}

// Whether the container's service depends on one of `services` with `restart: true`.
bool restarts_with(const Project& project, const ProjectContainer& container,
                   const std::vector<std::string>& services) {
  const YamlNode* service = project.find_service(container.service);
  return service && std::ranges::any_of(dependencies_of(*service), [&](const Dependency& dependency) {
           return dependency.restart && std::ranges::find(services, dependency.service) != services.end();
         });
}

Result<> remove_from_swarm(const CommandContext& ctx, const std::string& stack) {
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
  if (ctx.dry_run) return report_stack_removal(ctx, stack);
  TRYV(remove_stack(ctx.client, stack, print_line, cli::print_error));
  return {};
}

}  // namespace

Result<int> down_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  if (ctx.args.get_bool("swarm")) {
    TRYV(remove_from_swarm(ctx, state.project.name));
    return 0;
  }
  const Args& args = ctx.args;
  const std::string rmi = args.get("rmi");
  if (!rmi.empty() && rmi != "all" && rmi != "local")
    return fail(Code::kInvalid, "invalid value for --rmi: \"" + rmi + "\"");
  TRYV(check_volumes_known(args, state));
  TRY(std::vector<ProjectContainer> containers, select_targets(ctx, state));
  // For the whole project, --remove-orphans adds orphans and one-off containers.
  if (args.positional.empty() && args.get_bool("remove-orphans")) {
    containers = state.containers;
    std::erase_if(containers, [&](const ProjectContainer& container) {
      return is_spared_by_profile(ctx, state, container) && (!container.is_one_off || container.is_active());
    });
  }
  TRYV(stop_dependents_first(ctx, state.project, containers, stop_options(args)));
  TRYV(remove_targets(ctx, state, containers));
  if (!rmi.empty() && !state.has_files) warn("--rmi needs a Compose file, so no image was removed");
  if (!rmi.empty()) TRYV(remove_images(ctx, state.project, args.positional, rmi));
  // Networks and volumes are removed only together with the whole project.
  if (!args.positional.empty()) return 0;
  if (state.load_error) {
    warn("the networks were kept, because the Compose files failed to load: " + state.load_error->message);
    return 0;
  }
  TRYV(remove_resources(ctx, state, ctx.client.networks(), "Network", "networks"));
  if (args.get_bool("volumes")) TRYV(remove_resources(ctx, state, ctx.client.volumes(), "Volume", "volumes"));
  return 0;
}

Result<int> stop_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(const std::vector<ProjectContainer> containers, select_targets(ctx, state));
  TRYV(stop_dependents_first(ctx, state.project, containers, stop_options(ctx.args)));
  return 0;
}

Result<int> start_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(const std::vector<ProjectContainer> containers, select_targets(ctx, state));
  if (containers.empty()) return fail(Code::kNotFound, "no container to start");
  const YamlNode& services = state.project.section("services");
  std::set<std::string> names;
  for (const ProjectContainer& container : containers) names.insert(container.service);
  // The dependencies of the named services start too. An orphan has no definition that could list any.
  std::vector<std::string> defined = ctx.args.positional;
  std::erase_if(defined, [&](const std::string& name) { return !services.find(name); });
  if (!defined.empty()) {
    TRY(const auto needed, select_services(state.project, defined, Dependencies::kIncluded));
    names.insert(needed.begin(), needed.end());
  }
  const StartOptions options{.services = {names.begin(), names.end()},
                             .requires_containers = true,
                             .timeout_seconds = static_cast<int>(ctx.args.get_int("wait-timeout"))};
  TRYV(start_services(ctx, state.project, options));
  if (ctx.args.get_bool("wait"))
    TRYV(wait_until_ready(ctx, state.project, options.services, options.timeout_seconds));
  return 0;
}

Result<int> restart_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRY(std::vector<ProjectContainer> containers, select_targets(ctx, state));
  const YamlNode& services = state.project.section("services");
  // Running services that depend on a named service with `restart: true` restart too.
  if (!ctx.args.positional.empty() && !ctx.args.get_bool("no-deps")) {
    for (const ProjectContainer& container : state.containers) {
      const bool is_selected =
          std::ranges::find(containers, container.id, &ProjectContainer::id) != containers.end();
      if (!is_selected && !container.is_one_off && container.is_running() &&
          restarts_with(state.project, container, ctx.args.positional))
        containers.push_back(container);
    }
  }
  TRYV(stop_dependents_first(ctx, state.project, containers, stop_options(ctx.args)));
  for (const std::string& name : dependency_order(services)) {
    for (const ProjectContainer& container : containers) {
      if (container.service == name) TRYV(start_container(ctx, state.project, container));
    }
  }
  for (const ProjectContainer& container : containers) {
    // Orphans have no place in the dependency order, so they start last.
    if (!services.find(container.service)) TRYV(start_container(ctx, state.project, container));
  }
  return 0;
}

Result<int> kill_command(CommandContext& ctx) {
  const Orphans orphans = ctx.args.get_bool("remove-orphans") ? Orphans::kInclude : Orphans::kSkip;
  const std::string signal = ctx.args.get("signal");
  return apply_to_containers(ctx, {"running", "paused", "restarting"}, orphans, "Killed",
                             [&](const std::string& id) { return ctx.client.containers().kill(id, signal); });
}

Result<int> pause_command(CommandContext& ctx) {
  return apply_to_containers(ctx, {"running"}, Orphans::kSkip, "Paused",
                             [&](const std::string& id) { return ctx.client.containers().pause(id); });
}

Result<int> unpause_command(CommandContext& ctx) {
  return apply_to_containers(ctx, {"paused"}, Orphans::kSkip, "Unpaused",
                             [&](const std::string& id) { return ctx.client.containers().unpause(id); });
}

Result<int> rm_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx));
  TRYV(check_volumes_known(ctx.args, state));
  TRY(std::vector<ProjectContainer> containers, select_targets(ctx, state));
  if (ctx.args.get_bool("stop")) {
    TRYV(stop_dependents_first(ctx, state.project, containers, {}));
  } else {
    std::erase_if(containers, [](const ProjectContainer& container) {
      return container.is_running() || container.state == "paused";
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
  TRYV(remove_targets(ctx, state, containers));
  return 0;
}

}  // namespace panal::compose
