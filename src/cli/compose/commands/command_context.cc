#include "cli/compose/commands/command_context.h"

#include <unistd.h>

#include <algorithm>

#include "base/check.h"
#include "base/text.h"
#include "cli/compose/swarm/removal.h"
#include "client/projects.h"
#include "client/swarm.h"
#include "compose/load/discovery.h"
#include "project/model/release.h"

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

// As in a deployment, the shell overrides a stored variable, apart from HOME.
static Result<> add_stored_variables(const client::Client& client, const ReadFile& read,
                                     LoadOptions& options) {
  TRY(const ProjectLocation location, locate_project(options, read));
  TRY(const HomeRelease stored, client::read_local_release(client, location.name));
  if (stored.content.empty()) return {};
  TRY(project::Release release, decode_json<project::Release>(stored.content));
  if (release.stored_variables.contains("HOME")) options.environment.erase("HOME");
  options.environment.merge(release.stored_variables);
  return {};
}

Result<Project> load_command_project(CommandContext& ctx, std::vector<std::string> services,
                                     EnvFiles env_files, StoredVariables stored) {
  LoadOptions options = ctx.load_options;
  options.services = std::move(services);
  if (env_files == EnvFiles::kSkip) options.env_file_services = std::set<std::string>();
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
  const ReadFile read = with_cache(read_project_file);
  const Result<> added =
      stored == StoredVariables::kSkip ? Result<>{} : add_stored_variables(ctx.client, read, options);
  TRY(Project project, load_project(options, read));
  if (stored == StoredVariables::kRequire) TRYV(added);
  std::ranges::for_each(project.warnings, warn);
  // Every container gets the proxy variables of config.json, unless its service sets them.
  project.default_environment = client::proxy_variables(ctx.config, ctx.client.address().host);
  if (ctx.ansi.empty()) ctx.ansi = project.variable("COMPOSE_ANSI");
  const int64_t limit = parse_int(project.variable("COMPOSE_PARALLEL_LIMIT")).value_or(0);
  if (!ctx.has_parallel_flag && limit > 0) ctx.max_parallel = static_cast<size_t>(limit);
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

bool removes_orphans(const Args& args, const Project& project) {
  if (args.has("remove-orphans")) return args.get_bool("remove-orphans");
  // If the two variables contradict each other, the containers stay.
  return project.is_variable_true("COMPOSE_REMOVE_ORPHANS") &&
         !project.is_variable_true("COMPOSE_IGNORE_ORPHANS");
}

std::string with_env_file_value(const CommandContext& ctx, const Project& project,
                                const std::string& argument) {
  if (!project.variables.contains(argument) || ctx.load_options.environment.contains(argument))
    return argument;
  return argument + "=" + project.variable(argument);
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
       "` to list its tasks, `panal service logs` to read their logs, and `panal stack rm " + name +
       "` to remove it");
}

// Returns a state without a selection.
static Result<ProjectState> load_project_or_name(CommandContext& ctx,
                                                 const std::vector<std::string>& services) {
  ProjectState out;
  auto project = load_command_project(ctx, services, EnvFiles::kSkip, StoredVariables::kIfReadable);
  if (project) {
    out.project = std::move(*project);
    return out;
  }
  // Without a Compose file, a project that the user has named can still be managed through its labels.
  const LoadOptions& options = ctx.load_options;
  const bool is_named = !options.name.empty() || options.environment.contains("COMPOSE_PROJECT_NAME");
  if (!is_named || project.error().code != Code::kNotFound || !options.files.empty())
    return fail(project.error());
  out.project.name = options.name.empty() ? options.environment.at("COMPOSE_PROJECT_NAME") : options.name;
  out.project.variables = options.environment;
  if (!project.error().is(kNoComposeFile)) out.load_error = project.error();
  return out;
}

Result<ProjectState> load_project_state(CommandContext& ctx, SelectionKind kind,
                                        const std::vector<std::string>& services, ExistingVolumes volumes) {
  TRY(ProjectState out, load_project_or_name(ctx, services));
  const std::string name = out.project.name;
  ActualState actual;
  TRY(actual.containers, list_project_containers(ctx, name));
  if (actual.containers.empty() && !ctx.args.get_bool("swarm")) warn_if_deployed_as_stack(ctx, name);
  if (kind == SelectionKind::kDown) {
    TRY(actual.networks, list_project_networks(ctx, name));
  }
  if (volumes == ExistingVolumes::kList) {
    TRY(actual.volumes, list_project_volumes(ctx, name));
  }
  // As in Docker Compose, an env file can make only `up` remove orphans.
  const bool may_include_orphans =
      ctx.args.has("remove-orphans") || ctx.load_options.environment.contains("COMPOSE_REMOVE_ORPHANS");
  // With -p and without -f, Docker Compose reads no file.
  const SelectionRequest request{
      .kind = kind,
      .services = services,
      .follows_dependencies = !ctx.args.get_bool("no-deps"),
      .includes_orphans = may_include_orphans && removes_orphans(ctx.args, out.project),
      .selects_by_labels = !ctx.load_options.name.empty() && ctx.load_options.files.empty()};
  TRY(out.selection, select_targets(out.project, request, actual));
  return out;
}

Result<std::vector<std::string>> select_services(const Project& project,
                                                 const std::vector<std::string>& names,
                                                 Dependencies dependencies) {
  const SelectionRequest request{.kind = SelectionKind::kDefinitions,
                                 .services = names,
                                 .follows_dependencies = dependencies == Dependencies::kIncluded};
  TRY(const Selection selection, select_targets(project, request, ActualState{}));
  return selection.service_names();
}

Result<ProjectContainer> select_one_container(const CommandContext& ctx, const ProjectState& state,
                                              const std::string& service) {
  const auto index = ctx.args.get_int("index");
  for (const bool is_one_off : {false, true}) {
    for (const ProjectContainer& container : state.selection.containers) {
      if (container.service != service || container.is_one_off != is_one_off) continue;
      if (index ? container.number == index : container.is_running()) return container;
    }
  }
  return fail(Code::kNotFound, "service \"" + service + "\" is not running" +
                                   (index ? " container #" + std::to_string(index) : ""));
}

}  // namespace panal::compose
