// Implements up, create, scale and watch.
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <future>
#include <thread>

#include "base/text.h"
#include "cli/compose/commands/up_swarm.h"
#include "cli/compose/keyboard_menu.h"
#include "cli/compose/log_follower.h"
#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/watch.h"
#include "cli/terminal/stdio.h"
#include "compose/plan/convert.h"
#include "compose/spec/map_index.h"

namespace panal::compose {
namespace {

volatile sig_atomic_t interrupt_count = 0;
void count_signal(int) { interrupt_count = interrupt_count + 1; }
void catch_signals() {
  ::signal(SIGINT, count_signal);
  ::signal(SIGTERM, count_signal);
}

// Parses arguments such as "web=3".
Result<std::map<std::string, int>> parse_scale_args(const std::vector<std::string>& args) {
  std::map<std::string, int> out;
  for (const std::string& arg : args) {
    const size_t equals = arg.find('=');
    const auto count = equals == std::string::npos ? std::nullopt : parse_int(arg.substr(equals + 1));
    if (!count || *count < 0)
      return fail(Code::kInvalid, "invalid --scale option \"" + arg + "\". Should be SERVICE=NUM");
    out[arg.substr(0, equals)] = static_cast<int>(*count);
  }
  return out;
}

}  // namespace

Result<std::string> parse_pull_policy(const Args& args) {
  constexpr std::string_view kPolicies[] = {"", "always", "build", "if_not_present", "missing", "never"};
  const std::string policy = args.get("pull");
  if (std::ranges::find(kPolicies, policy) == std::end(kPolicies))
    return fail(Code::kInvalid, "invalid --pull option \"" + policy + "\": must be always, missing or never");
  return policy;
}

namespace {

Result<UpOptions> parse_up_options(const Args& args) {
  UpOptions out;
  out.services = args.positional;
  out.include_dependencies = !args.get_bool("no-deps");
  if (args.get_bool("force-recreate") && args.get_bool("no-recreate"))
    return fail(Code::kInvalid, "--force-recreate and --no-recreate are incompatible");
  if (args.get_bool("build") && args.get_bool("no-build"))
    return fail(Code::kInvalid, "--build and --no-build are incompatible");
  out.recreate = args.get_bool("force-recreate") ? RecreatePolicy::kAlways
                 : args.get_bool("no-recreate")  ? RecreatePolicy::kNever
                                                 : RecreatePolicy::kIfChanged;
  out.recreate_dependencies = args.get_bool("always-recreate-deps") ? RecreatePolicy::kAlways
                              : args.get_bool("no-recreate")        ? RecreatePolicy::kNever
                                                                    : RecreatePolicy::kIfChanged;
  out.renew_anonymous_volumes = args.get_bool("renew-anon-volumes");
  out.remove_orphans = args.get_bool("remove-orphans");
  out.recreate_volumes = args.get_bool("yes");
  out.stop_timeout = args.get("timeout");
  TRY(out.pull, parse_pull_policy(args));
  out.quiet_pull = args.get_bool("quiet-pull");
  out.quiet_build = args.get_bool("quiet-build");
  out.force_build = args.get_bool("build");
  out.allow_build = !args.get_bool("no-build");
  out.start_containers = !args.get_bool("no-start");
  out.wait_timeout_seconds = static_cast<int>(args.get_int("wait-timeout"));
  TRY(out.scale, parse_scale_args(args.get_list("scale")));
  return out;
}

std::set<std::string> attached_services(const Args& args, const Project& project,
                                        const Converger& converger) {
  std::set<std::string> out;
  for (const std::string& name : converger.services()) {
    const bool is_named = args.positional.empty() || args.get_bool("attach-dependencies") ||
                          std::ranges::find(args.positional, name) != args.positional.end();
    const bool is_attached =
        args.has("attach") ? std::ranges::find(args.get_list("attach"), name) != args.get_list("attach").end()
                           : is_named;
    const bool is_muted =
        std::ranges::find(args.get_list("no-attach"), name) != args.get_list("no-attach").end() ||
        find_sorted(project.section("services"), name)->text_of("attach") == "false";
    if (is_attached && !is_muted) out.insert(name);
  }
  return out;
}

// Runs `up` in the foreground. Services start on a second thread, so that logs, keys and signals work while
// they wait for their dependencies.
class ForegroundUp {
 public:
  ForegroundUp(CommandContext& ctx, const Project& project, const Converger& converger)
      : ctx_(ctx),
        project_(project),
        converger_(converger),
        printer_(!ctx.args.get_bool("no-log-prefix"), should_use_colors(ctx)),
        follower_(ctx.api, printer_,
                  {.project = project.name,
                   .services = attached_services(ctx.args, project, converger),
                   .follow = true,
                   .show_timestamps = ctx.args.get_bool("timestamps")}),
        watch_(ctx, project) {}

  [[noreturn]] void run() {
    catch_signals();
    if (const auto following = follower_.start_attached(); !following) exit_process(fail(following.error()));
    menu_.emplace(wants_menu(ctx_.args) && ctx_.ansi != "never");
    startup_ = std::async(std::launch::async, [this] { return converger_.start(&is_cancelled_); });
    finish(run_until_exit());
  }

 private:
  void show_menu() {
    const std::string watch = watch_.is_running() ? "   w  stop watching files" : "   w  watch files";
    menu_->show("d  detach" + (has_watched_files(project_) ? watch : ""));
  }

  void handle_key() {
    const char key = menu_->read_key();
    if (key == 'd') is_detaching_ = true;
    if (key == '\n') printer_.print_blank_line();
    if (key != 'w' || !has_watched_files(project_)) return;
    if (watch_.is_running())
      watch_.stop();
    else
      watch_.start();
    show_menu();
  }

  [[noreturn]] void finish(const Result<int>& code) {
    watch_.stop();
    menu_->restore_terminal();
    exit_process(code);
  }

  /// Returns the result of the startup once, when it is complete.
  Result<> poll_startup() {
    if (has_started_ || startup_.wait_for(0s) != std::future_status::ready) return {};
    has_started_ = true;
    if (const Result<> started = startup_.get(); !started) {
      // The last lines of a failed dependency explain the failure. The wait is bounded, because a container
      // that was never restarted sends no events.
      for (int i = 0; i < 10 && !follower_.has_printed_exited_logs(); ++i) std::this_thread::sleep_for(100ms);
      return started;
    }
    if (ctx_.args.get_bool("watch")) watch_.start();
    show_menu();
    return {};
  }

  // During startup only a failure aborts: a successful exit may be what another service is waiting for.
  std::optional<ContainerExit> aborting_exit() const {
    const Args& args = ctx_.args;
    const bool on_any_exit = args.get_bool("abort-on-container-exit") || !args.get("exit-code-from").empty();
    if (on_any_exit && has_started_) return follower_.first_exit();
    return on_any_exit || args.get_bool("abort-on-container-failure") ? follower_.first_failure()
                                                                      : std::nullopt;
  }

  Result<int> run_until_exit() {
    const std::string code_from = ctx_.args.get("exit-code-from");
    for (;; std::this_thread::sleep_for(20ms)) {
      if (interrupt_count) {
        TRYV(shut_down("Gracefully Stopping... press Ctrl+C again to force"));
        return 130;
      }
      TRYV(poll_startup());
      TRYV(follower_.status());
      if (cli::stdout_is_closed()) cli::exit_by_sigpipe();
      handle_key();
      if (is_detaching_ && has_started_) return 0;
      const bool is_done = has_started_ && follower_.has_finished();
      if (const auto exit = aborting_exit()) {
        TRYV(shut_down("Aborting on container exit..."));
        return code_from.empty() ? exit->code : exit_code_of(code_from, exit->code);
      }
      if (is_done) return code_from.empty() ? 0 : exit_code_of(code_from, 0);
    }
  }

  // Stops the containers gracefully. A second interrupt kills them, and a third exits immediately.
  Result<> shut_down(const char* message) {
    menu_->restore_terminal();
    std::fprintf(stderr, "%s\n", message);
    is_cancelled_ = true;
    const int interrupts_before = interrupt_count;
    auto stopping = std::async(std::launch::async, [this]() -> Result<> {
      TRYV(stop());
      if (has_started_) return {};
      // Stopping ends any post_start hook that the startup waits for. Starts in flight need a second pass.
      startup_.wait();
      return stop();
    });
    std::future<Result<>> killing;
    while (stopping.wait_for(20ms) != std::future_status::ready) {
      if (interrupt_count > interrupts_before + 1) finish(130);
      // A container that cannot be killed has stopped meanwhile, or stop() reports the error.
      if (interrupt_count > interrupts_before && !killing.valid())
        killing = std::async(std::launch::async, [this] { return kill(); });
    }
    TRYV(stopping.get());
    const int signals = interrupt_count;
    while (!follower_.is_drained() && follower_.status() && interrupt_count == signals)
      std::this_thread::sleep_for(20ms);
    return {};
  }

  Result<std::vector<ProjectContainer>> selected_containers() const {
    TRY(ContainersByService by_service, list_containers_by_service(ctx_.api, project_.name));
    std::vector<ProjectContainer> out;
    for (const std::string& name : converger_.services())
      out.insert(out.end(), by_service[name].begin(), by_service[name].end());
    return out;
  }

  Result<> stop() const {
    TRY(const std::vector<ProjectContainer> containers, selected_containers());
    return stop_in_dependency_order(ctx_.api, containers, project_.section("services"),
                                    ctx_.args.get("timeout"));
  }

  Result<> kill() const {
    TRY(std::vector<ProjectContainer> containers, selected_containers());
    std::erase_if(containers, [](const ProjectContainer& container) { return container.state != "running"; });
    return for_each_parallel(containers, [&](const ProjectContainer& container) -> Result<> {
      TRYV(post(ctx_.api, "/containers/" + container.id + "/kill"));
      return {};
    });
  }

  /// `fallback` applies if the service never started.
  Result<int> exit_code_of(const std::string& service, int fallback) const {
    TRY(const std::vector<ProjectContainer> containers,
        list_service_containers(ctx_.api, project_.name, service));
    if (containers.empty()) return fail(Code::kNotFound, "no such service: " + service);
    TRY(const ContainerStatus state, inspect_status(ctx_.api, containers[0].id));
    return state.status == "created" || (!has_started_ && state.exit_code == 0) ? fallback : state.exit_code;
  }

  CommandContext& ctx_;
  const Project& project_;
  const Converger& converger_;
  LogPrinter printer_;
  LogFollower follower_;
  BackgroundWatch watch_;
  std::optional<KeyboardMenu> menu_;
  std::atomic<bool> is_cancelled_ = false;
  std::future<Result<>> startup_;
  bool has_started_ = false;   // the result of startup_ has been taken
  bool is_detaching_ = false;  // the user pressed d; it takes effect when all services have started
};

}  // namespace

Result<int> up_command(CommandContext& ctx) {
  const Args& args = ctx.args;
  TRY(UpOptions options, parse_up_options(args));
  TRY(const Project project, load_command_project(ctx, args.positional));
  if (args.get_bool("swarm")) return deploy_to_swarm(ctx, project, options);
  const std::string code_from = args.get("exit-code-from");
  if (!code_from.empty() && !project.section("services").find(code_from))
    return fail(Code::kNotFound, "no such service: " + code_from);
  Converger converger(ctx, project, std::move(options));
  TRYV(converger.create_resources());
  if (args.get_bool("no-start")) return 0;
  if (!args.get_bool("detach") && !args.get_bool("wait") && !global_options().dry_run)
    ForegroundUp(ctx, project, converger).run();
  TRYV(converger.start());
  if (args.get_bool("wait")) TRYV(converger.wait());
  return 0;
}

Result<int> scale_command(CommandContext& ctx) {
  UpOptions options;
  TRY(options.scale, parse_scale_args(ctx.args.positional));
  if (options.scale.empty())
    return fail(Code::kInvalid, "scale requires at least one SERVICE=REPLICAS argument");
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
  catch_signals();
  std::atomic<bool> stop_requested = false;
  Result<> result;
  std::atomic<bool> is_done = false;
  std::thread watch_thread([&] {
    result = watch_files(ctx, project, ctx.args.positional, stop_requested);
    is_done = true;
  });
  while (!is_done && !interrupt_count) std::this_thread::sleep_for(std::chrono::milliseconds(50));
  stop_requested = true;
  watch_thread.join();
  TRYV(std::move(result));
  return 0;
}

}  // namespace panal::compose
