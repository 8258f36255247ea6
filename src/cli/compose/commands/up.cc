// Implements up, create, scale and watch.
//
// They all use a Converger, which creates or updates the project's images, networks, volumes and containers
// until they match the Compose files.
#include <algorithm>
#include <thread>

#include "base/go_number.h"
#include "base/text.h"
#include "cli/compose/commands/commands.h"
#include "cli/compose/commands/foreground_up.h"
#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/watch.h"
#include "cli/compose/swarm/deployer.h"
#include "cli/compose/swarm/interrupts.h"

namespace panal::compose {

namespace {

// The flags that --swarm accepts. --renew-anon-volumes has no effect because a task always gets new anonymous
// volumes, and --quiet-pull has none because nodes do not report pull progress.
constexpr std::string_view kSwarmUpFlags[] = {"always-recreate-deps",
                                              "build",
                                              "detach",
                                              "dry-run",
                                              "force-recreate",
                                              "no-build",
                                              "no-deps",
                                              "no-recreate",
                                              "pull",
                                              "quiet-build",
                                              "quiet-pull",
                                              "remove-orphans",
                                              "renew-anon-volumes",
                                              "scale",
                                              "swarm",
                                              "wait",
                                              "wait-timeout"};

struct RejectedFlag {
  std::string_view flag, reason;
};
constexpr std::string_view kLogsHint = "use `panal service logs` to read the output of tasks";
constexpr std::string_view kExitHint =
    "a swarm restarts tasks that exit; use --wait to get the result of the deployment";
constexpr RejectedFlag kRejectedSwarmFlags[] = {
    {"abort-on-container-exit", kExitHint},
    {"abort-on-container-failure", kExitHint},
    {"attach", kLogsHint},
    {"attach-dependencies", kLogsHint},
    {"exit-code-from", kExitHint},
    {"menu", kLogsHint},
    {"no-attach", kLogsHint},
    {"no-color", kLogsHint},
    {"no-log-prefix", kLogsHint},
    {"no-start", "use --scale SERVICE=0 to create a service without tasks"},
    {"timeout", "set stop_grace_period in the Compose file instead"},
    {"timestamps", kLogsHint},
    {"watch", "files can be synchronized only to containers on this machine"},
    {"yes", "volumes on swarm nodes are never recreated; run `panal volume rm` on each node instead"},
};

// Fails for the first flag of `up` that a stack deployment cannot honor. One that is in neither list gets no
// hint.
Result<> check_swarm_flags(const Args& args) {
  const auto subcommand = std::ranges::find(subcommands(), "up", &Subcommand::name);
  for (const cli::Flags& table : flags_of(*subcommand)) {
    for (const cli::Flag& flag : table) {
      // A flag that is turned off, such as --menu=false, requests nothing that a swarm would have to support.
      if (!args.has(flag.name) || args.get(flag.name) == "false") continue;
      if (std::ranges::find(kSwarmUpFlags, flag.name) != std::end(kSwarmUpFlags)) continue;
      const auto* rejected = std::ranges::find(kRejectedSwarmFlags, flag.name, &RejectedFlag::flag);
      return fail(
          Code::kUnsupported,
          "--" + std::string(flag.name) + " is not supported with --swarm" +
              (rejected == std::end(kRejectedSwarmFlags) ? "" : ": " + std::string(rejected->reason)));
    }
  }
  if (args.get("pull") == "never")
    return fail(
        Code::kUnsupported,
        "--pull never is not supported with --swarm: nodes always pull missing images; use --pull missing");
  return {};
}

Result<> set_replicas(Project& project, const std::map<std::string, int>& counts) {
  for (const auto& [name, count] : counts) {
    YamlNode* service = project.model.at("services").find(name);
    if (!service) return fail(Code::kNotFound, "no such service: " + name);
    if (!service->find("deploy")) service->at("deploy") = YamlNode::map();
    service->at("deploy").at("replicas") = YamlNode::number(std::to_string(count));
  }
  return {};
}

// Implements `compose up --swarm`, which deploys the project as a stack. `up_options` are the flags of `up`,
// parsed as for a single host.
Result<int> deploy_to_swarm(const CommandContext& ctx, Project project, const UpOptions& up_options) {
  TRYV(check_swarm_flags(ctx.args));
  TRYV(set_replicas(project, up_options.scale));
  // Compose pulls with the user's credentials, so the nodes get them too.
  const bool waits = !ctx.args.get_bool("detach") || ctx.args.get_bool("wait");
  DeployOptions options{.steps = {.prune = up_options.remove_orphans,
                                  .prune_disabled = false,
                                  .wait_for_dependencies = up_options.include_dependencies},
                        .wait = waits ? WaitMode::kCompose : WaitMode::kNo,
                        .ignores_ports = waits && !ctx.args.get_bool("wait"),
                        .wait_timeout_seconds = up_options.wait_timeout_seconds,
                        .images = up_options.images,
                        .send_credentials = true};
  if (ctx.progress == ProgressMode::kQuiet) options.report = [](const std::string&) {};
  if (ctx.progress == ProgressMode::kJson)
    options.report = [](const std::string& text) {
      std::fprintf(stderr, "%s\n", dump(JsonObject{{"text", text}}).c_str());
    };
  if (ctx.progress == ProgressMode::kJson) options.report_failure = options.report;
  options.shows_progress = ctx.progress != ProgressMode::kQuiet && ctx.progress != ProgressMode::kJson;
  TRY(options.steps.services,
      select_services(project, up_options.services,
                      up_options.include_dependencies ? Dependencies::kIncluded : Dependencies::kExcluded));
  for (const std::string& name : options.steps.services) {
    // A service that is selected only as a dependency has its own recreate policy (--always-recreate-deps).
    const bool is_named = up_options.services.empty() ||
                          std::ranges::find(up_options.services, name) != up_options.services.end();
    options.steps.recreate[name] = is_named ? up_options.recreate : up_options.recreate_dependencies;
  }
  return run_interruptibly(project.name, options,
                           std::bind_front(deploy_stack, std::cref(ctx), std::cref(project)));
}

// Parses arguments such as "web=3".
Result<std::map<std::string, int>> parse_scale_args(const std::vector<std::string>& args) {
  std::map<std::string, int> out;
  for (const std::string& arg : args) {
    const size_t equals = arg.find('=');
    const auto count = equals == std::string::npos ? std::nullopt : parse_go_decimal(arg.substr(equals + 1));
    if (!count || *count < 0 || *count > INT32_MAX)
      return fail(Code::kInvalid, "invalid --scale option \"" + arg + "\". Should be SERVICE=NUM");
    out[arg.substr(0, equals)] = static_cast<int>(*count);
  }
  return out;
}

Result<UpOptions> parse_up_options(const Args& args) {
  UpOptions out;
  out.services = args.positional;
  out.include_dependencies = !args.get_bool("no-deps");
  if (args.get_bool("force-recreate") && args.get_bool("no-recreate"))
    return fail(Code::kInvalid, "--force-recreate and --no-recreate are incompatible");
  TRY(out.images, image_options(args));
  out.recreate = args.get_bool("force-recreate") ? RecreatePolicy::kAlways
                 : args.get_bool("no-recreate")  ? RecreatePolicy::kNever
                                                 : RecreatePolicy::kIfChanged;
  out.recreate_dependencies = args.get_bool("always-recreate-deps") ? RecreatePolicy::kAlways
                              : args.get_bool("no-recreate")        ? RecreatePolicy::kNever
                                                                    : RecreatePolicy::kIfChanged;
  out.renew_anonymous_volumes = args.get_bool("renew-anon-volumes");
  out.remove_orphans = args.get_bool("remove-orphans");
  out.recreate_volumes = args.get_bool("yes");
  out.stop = stop_options(args);
  out.start_containers = !args.get_bool("no-start");
  out.wait_timeout_seconds = static_cast<int>(args.get_int("wait-timeout"));
  TRY(out.scale, parse_scale_args(args.get_list("scale")));
  return out;
}

}  // namespace

Result<int> up_command(CommandContext& ctx) {
  const Args& args = ctx.args;
  TRY(UpOptions options, parse_up_options(args));
  if (args.get_bool("swarm")) {
    TRY(const Project stack,
        load_command_project(ctx, args.positional, EnvFiles::kRead, StoredVariables::kSkip));
    return deploy_to_swarm(ctx, stack, options);
  }
  TRY(const Project project, load_command_project(ctx, args.positional));
  options.remove_orphans = removes_orphans(args, project);
  // Only a new container can have new anonymous volumes.
  if (options.renew_anonymous_volumes && options.recreate == RecreatePolicy::kIfChanged)
    options.recreate = RecreatePolicy::kAlways;
  if (project.section("services").entries.empty() && !ctx.all_resources)
    return fail(Code::kInvalid, "no service selected");
  const std::string code_from = args.get("exit-code-from");
  if (!code_from.empty() && !project.find_service(code_from))
    return fail(Code::kNotFound, "no such service: " + code_from);
  if (args.get_bool("watch")) {
    TRY(options.images.always_built, select_watched_services(project, args.positional));
  }
  Converger converger(ctx, project, std::move(options));
  TRYV(converger.create_resources());
  if (args.get_bool("no-start") || converger.services().empty()) return 0;
  // run_in_foreground() starts the services itself and never returns.
  if (!args.get_bool("detach") && !args.get_bool("wait") && !ctx.dry_run)
    run_in_foreground(ctx, project, converger);
  TRYV(converger.start());
  if (args.get_bool("wait")) TRYV(converger.wait());
  return 0;
}

Result<int> scale_command(CommandContext& ctx) {
  UpOptions options;
  TRY(options.scale, parse_scale_args(ctx.args.positional));
  for (const auto& [name, count] : options.scale) options.services.push_back(name);
  options.include_dependencies = !ctx.args.get_bool("no-deps");
  TRY(const Project project, load_command_project(ctx, options.services));
  Converger converger(ctx, project, std::move(options));
  TRYV(converger.create_resources());
  TRYV(converger.start());
  return 0;
}

Result<int> create_command(CommandContext& ctx) {
  TRY(UpOptions options, parse_up_options(ctx.args));
  options.start_containers = false;
  TRY(const Project project, load_command_project(ctx, ctx.args.positional));
  TRYV(Converger(ctx, project, std::move(options)).create_resources());
  return 0;
}

Result<int> watch_command(CommandContext& ctx) {
  TRY(const Project project, load_command_project(ctx, ctx.args.positional));
  TRY(const std::set<std::string> watched, select_watched_services(project, ctx.args.positional));
  if (watched.empty()) return no_watched_service_error();
  if (!ctx.args.get_bool("no-up")) {
    UpOptions options{.services = ctx.args.positional,
                      .images = {.always_built = watched, .quiet_build = ctx.args.get_bool("quiet")}};
    Converger converger(ctx, project, std::move(options));
    TRYV(converger.create_resources());
    TRYV(converger.start());
  }
  const WatchOptions watch{.services = ctx.args.positional,
                           .quiet_build = ctx.args.get_bool("quiet"),
                           .prune = ctx.args.get_bool("prune")};
  // The signal handler only counts, so this thread polls the count and stops the watch thread.
  count_interrupts();
  std::atomic<bool> stop_requested = false;
  Result<> result;
  std::atomic<bool> is_done = false;
  std::thread watch_thread([&] {
    result = watch_files(ctx, project, watch, stop_requested);
    is_done = true;
  });
  while (!is_done && interrupt_count() == 0) std::this_thread::sleep_for(std::chrono::milliseconds(50));
  stop_requested = true;
  watch_thread.join();
  TRYV(std::move(result));
  return 0;
}

}  // namespace panal::compose
