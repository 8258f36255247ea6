#include "cli/compose/commands/command_context.h"

#include <unistd.h>

#include <algorithm>
#include <set>

#include "base/check.h"
#include "cli/compose/swarm/removal.h"
#include "client/swarm.h"
#include "compose/dependencies.h"
#include "compose/load/discovery.h"

namespace panal::compose {

LoadOptions load_options_from(const Args& global) {
  LoadOptions out = default_load_options();
  out.files = global.get_list("file");
  out.env_files = global.get_list("env-file");
  out.profiles = global.get_list("profile");
  out.name = global.get("project-name");
  out.project_dir = global.get("project-directory");
  out.keep_unused_resources = global.get_bool("all-resources");
  return out;
}

Result<Project> load_command_project(const CommandContext& ctx, std::vector<std::string> services) {
  LoadOptions options = ctx.load_options;
  options.services = std::move(services);
  // Only `config` has these flags. Its --variables lists the references that interpolation would replace.
  options.skip_interpolation = ctx.args.get_bool("no-interpolate") || ctx.args.get_bool("variables");
  options.skip_path_resolution = ctx.args.get_bool("no-path-resolution");
  options.skip_env_resolution = ctx.args.get_bool("no-env-resolution") || ctx.args.has("hash");
  options.skip_normalization = ctx.args.get_bool("no-normalize");
  options.skip_consistency_check = ctx.args.get_bool("no-consistency");
  // Profiles and references cannot be evaluated while names contain variables.
  if (options.skip_interpolation) {
    // The profile "*" enables the services of all profiles.
    options.profiles = {"*"};
    options.keep_unused_resources = true;
    options.skip_consistency_check = true;
  }
  TRY(Project project, load_local_project(options, warn));
  // Every container gets the proxy variables of config.json, unless its service sets them.
  project.default_environment = client::proxy_variables(ctx.config, ctx.client.address().host);
  return project;
}

bool should_use_colors(const CommandContext& ctx) {
  if (ctx.args.get_bool("no-color") || ctx.ansi == "never") return false;
  return ctx.ansi == "always" || (::isatty(1) && !ctx.load_options.environment.contains("NO_COLOR"));
}

client::StopOptions stop_options(const Args& args) {
  if (!args.has("timeout")) return {};
  return {.timeout_seconds = args.get_int("timeout")};
}

Result<ImageOptions> image_options(const Args& args) {
  if (args.get_bool("build") && args.get_bool("no-build"))
    return fail(Code::kInvalid, "--build and --no-build are incompatible");
  const std::string policy = args.get("pull");
  const std::optional<PullPolicy> pull = parse_pull_policy(policy);
  if (!pull && !policy.empty())
    return fail(Code::kInvalid, "invalid --pull option \"" + policy + "\": must be always, missing or never");
  return ImageOptions{.pull = pull,
                      .force_build = args.get_bool("build"),
                      .allow_build = !args.get_bool("no-build"),
                      .quiet_pull = args.get_bool("quiet-pull"),
                      .quiet_build = args.get_bool("quiet-build")};
}

std::vector<std::string> take_container_command(Args& args) {
  CHECK(!args.positional.empty());  // The parser has checked the argument count.
  std::vector<std::string> command(args.positional.begin() + 1, args.positional.end());
  args.positional.resize(1);
  return command;
}

bool has_terminal() { return ::isatty(0) && ::isatty(1); }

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
    if (!project.error().is(kNoComposeFile)) out.load_error = project.error();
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
