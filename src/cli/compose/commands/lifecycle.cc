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

namespace panal::compose {
namespace {

// The texts that report an action on a container. As in Docker Compose, a pause has none for its start.
struct ActionStatus {
  std::string started = {};
  std::string completed;
};

// Sends the same request for each selected container that is in one of `states`.
Result<int> apply_to_containers(CommandContext& ctx, SelectionKind kind,
                                std::initializer_list<std::string_view> states, const ActionStatus& status,
                                const std::function<Result<>(const std::string& id)>& request) {
  TRY(const ProjectState state, load_project_state(ctx, kind, ctx.args.positional));
  std::vector<ProjectContainer> containers = state.selection.containers;
  std::erase_if(containers, [&](const ProjectContainer& container) {
    return std::ranges::find(states, container.state) == states.end();
  });
  TRYV(for_each_parallel(ctx, containers, [&](const ProjectContainer& container) -> Result<> {
    if (!status.started.empty()) ctx.report("Container", container.name, status.started);
    TRYV(request(container.id));
    ctx.report("Container", container.name, status.completed);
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
    // The image may never have been built or pulled.
    if (const auto found = ctx.client.images().inspect_raw(image);
        !found && found.error().code == Code::kNotFound)
      continue;
    ctx.report("Image", image, "Removing");
    const auto result = ctx.client.images().remove(image);
    // A conflict means that a container still uses it.
    if (!result && result.error().code != Code::kNotFound && result.error().code != Code::kConflict)
      return fail(result.error());
    if (!result && result.error().code == Code::kConflict) warn("image " + image + " is in use");
    if (result) ctx.report("Image", image, "Removed");
  }
  return {};
}

// Removes networks or volumes. A failed removal is only a warning.
template <class Api>
void remove_resources(const Context& ctx, const Api& api, const std::string& kind,
                      const std::set<std::string>& names) {
  for (const std::string& name : names) {
    ctx.report(kind, name, "Removing");
    if (const auto removed = ignore_not_found(api.remove(name)))
      ctx.report(kind, name, "Removed");
    else
      warn("failed to remove " + lower(kind) + " " + name + ": " + removed.error().message);
  }
}

Result<> remove_targets(const CommandContext& ctx, const Selection& selection,
                        const std::vector<ProjectContainer>& containers) {
  return for_each_parallel(ctx, containers, [&](const ProjectContainer& container) {
    const bool deletes_data =
        ctx.args.get_bool("volumes") && selection.anonymous_volume_owners.contains(container.service);
    return remove_container(ctx, container,
                            deletes_data ? AnonymousVolumes::kRemove : AnonymousVolumes::kKeep);
  });
}

// Only the files say which volumes the user wants to keep.
Result<> check_volumes_known(const Args& args, const ProjectState& state) {
  if (!state.load_error || !args.get_bool("volumes")) return {};
  return fail(wrap("--volumes needs the Compose files, which failed to load", *state.load_error));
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
  const Args& args = ctx.args;
  if (args.get_bool("swarm")) {
    TRY(const ProjectState stack, load_project_state(ctx, SelectionKind::kInspect, {}));
    TRYV(remove_from_swarm(ctx, stack.project.name));
    return 0;
  }
  const std::string rmi = args.get("rmi");
  if (!rmi.empty() && rmi != "all" && rmi != "local")
    return fail(Code::kInvalid, "invalid value for --rmi: \"" + rmi + "\"");
  const ExistingVolumes volumes = args.get_bool("volumes") ? ExistingVolumes::kList : ExistingVolumes::kSkip;
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kDown, args.positional, volumes));
  const Selection& selection = state.selection;
  TRYV(check_volumes_known(args, state));
  TRYV(stop_dependents_first(ctx, state.project, selection.containers, stop_options(args)));
  TRYV(remove_targets(ctx, selection, selection.containers));
  if (!rmi.empty() && !state.has_files()) warn("--rmi needs a Compose file, so no image was removed");
  if (!rmi.empty()) TRYV(remove_images(ctx, state.project, args.positional, rmi));
  if (state.load_error && !selection.networks.empty()) {
    warn("the networks were kept, because the Compose files failed to load: " + state.load_error->message);
    return 0;
  }
  remove_resources(ctx, ctx.client.networks(), "Network", selection.networks);
  remove_resources(ctx, ctx.client.volumes(), "Volume", selection.volumes);
  return 0;
}

Result<int> stop_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kControl, ctx.args.positional));
  TRYV(stop_dependents_first(ctx, state.project, state.selection.containers, stop_options(ctx.args)));
  return 0;
}

Result<int> start_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kStart, ctx.args.positional));
  const Selection& selection = state.selection;
  const ContainersByService containers = group_by_service(selection.containers);
  const auto can_start = [&](const SelectedService& service) {
    return service.is_named && containers.contains(service.name);
  };
  if (std::ranges::none_of(selection.services, can_start))
    return fail(Code::kNotFound, "no container to start");
  const StartOptions options{.services = selection.services,
                             .requires_containers = true,
                             .timeout_seconds = static_cast<int>(ctx.args.get_int("wait-timeout"))};
  TRYV(start_services(ctx, state.project, options));
  if (ctx.args.get_bool("wait"))
    TRYV(wait_until_ready(ctx, state.project, selection.service_names(), options.timeout_seconds));
  return 0;
}

Result<int> restart_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kRestart, ctx.args.positional));
  const StartOptions options{.services = state.selection.services, .restart = stop_options(ctx.args)};
  TRYV(start_services(ctx, state.project, options));
  return 0;
}

Result<int> kill_command(CommandContext& ctx) {
  const std::string signal = ctx.args.get("signal");
  return apply_to_containers(ctx, SelectionKind::kKill, {"running", "paused", "restarting"},
                             {"Killing", "Killed"},
                             [&](const std::string& id) { return ctx.client.containers().kill(id, signal); });
}

Result<int> pause_command(CommandContext& ctx) {
  return apply_to_containers(ctx, SelectionKind::kControl, {"running"}, {.completed = "Paused"},
                             [&](const std::string& id) { return ctx.client.containers().pause(id); });
}

Result<int> unpause_command(CommandContext& ctx) {
  return apply_to_containers(ctx, SelectionKind::kControl, {"paused"}, {.completed = "Unpaused"},
                             [&](const std::string& id) { return ctx.client.containers().unpause(id); });
}

Result<int> rm_command(CommandContext& ctx) {
  TRY(const ProjectState state, load_project_state(ctx, SelectionKind::kControl, ctx.args.positional));
  TRYV(check_volumes_known(ctx.args, state));
  std::vector<ProjectContainer> containers = state.selection.containers;
  if (ctx.args.get_bool("stop")) {
    TRYV(stop_dependents_first(ctx, state.project, containers, {}));
  } else {
    std::erase_if(containers, [](const ProjectContainer& container) { return container.is_active(); });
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
  TRYV(remove_targets(ctx, state.selection, containers));
  return 0;
}

}  // namespace panal::compose
