// Implements up, create, scale and watch.
//
// They all use a Converger, which creates or updates the project's images, networks, volumes and containers
// until they match the Compose files.
#include <thread>

#include "base/go_number.h"
#include "base/text.h"
#include "cli/compose/commands/commands.h"
#include "cli/compose/commands/foreground_up.h"
#include "cli/compose/commands/up_swarm.h"
#include "cli/compose/operations/watch.h"

namespace panal::compose {

namespace {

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
  if (args.get_bool("yes")) out.outdated_volumes = OutdatedVolume::kRecreate;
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
  TRY(const Project project, load_command_project(ctx, args.positional));
  if (args.get_bool("swarm")) return deploy_to_swarm(ctx, project, options);
  const std::string code_from = args.get("exit-code-from");
  if (!code_from.empty() && !project.find_service(code_from))
    return fail(Code::kNotFound, "no such service: " + code_from);
  Converger converger(ctx, project, std::move(options));
  TRYV(converger.create_resources());
  if (args.get_bool("no-start")) return 0;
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
  if (!has_watched_files(project))
    return fail(
        Code::kInvalid,
        "none of the selected services is configured for watch, consider setting a 'develop' section");
  if (!ctx.args.get_bool("no-up")) {
    UpOptions options;
    options.services = ctx.args.positional;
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
