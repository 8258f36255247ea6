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

volatile sig_atomic_t asked_to_end = 0;
void count_signal(int) { asked_to_end = asked_to_end + 1; }
void catch_signals() {
  ::signal(SIGINT, count_signal);
  ::signal(SIGTERM, count_signal);
}

// "web=3" of each.
Result<std::map<std::string, int>> counts_of(const std::vector<std::string>& words) {
  std::map<std::string, int> out;
  for (const std::string& word : words) {
    const size_t equals = word.find('=');
    const auto count = equals == std::string::npos ? std::nullopt : parse_int(word.substr(equals + 1));
    if (!count || *count < 0)
      return fail(Code::kInvalid, "invalid --scale option \"" + word + "\". Should be SERVICE=NUM");
    out[word.substr(0, equals)] = static_cast<int>(*count);
  }
  return out;
}

}  // namespace

Result<std::string> pull_of(const Args& args) {
  constexpr std::string_view kKnown[] = {"", "always", "build", "if_not_present", "missing", "never"};
  const std::string policy = args.get("pull");
  if (std::ranges::find(kKnown, policy) == std::end(kKnown))
    return fail(Code::kInvalid, "invalid --pull option \"" + policy + "\": must be always, missing or never");
  return policy;
}

namespace {

Result<UpWish> up_wish_of(const Args& args) {
  UpWish out;
  out.services = args.words;
  out.takes_dependencies = !args.on("no-deps");
  if (args.on("force-recreate") && args.on("no-recreate"))
    return fail(Code::kInvalid, "--force-recreate and --no-recreate are incompatible");
  if (args.on("build") && args.on("no-build"))
    return fail(Code::kInvalid, "--build and --no-build are incompatible");
  out.recreate = args.on("force-recreate") ? Recreate::kAlways
                 : args.on("no-recreate")  ? Recreate::kNever
                                           : Recreate::kIfChanged;
  out.recreate_dependencies = args.on("always-recreate-deps") ? Recreate::kAlways
                              : args.on("no-recreate")        ? Recreate::kNever
                                                              : Recreate::kIfChanged;
  out.renews_anonymous_volumes = args.on("renew-anon-volumes");
  out.removes_orphans = args.on("remove-orphans");
  out.replaces_volumes = args.on("yes");
  out.seconds_to_stop = args.get("timeout");
  TRY(out.pull, pull_of(args));
  out.pulls_quietly = args.on("quiet-pull");
  out.builds_quietly = args.on("quiet-build");
  out.builds = args.on("build");
  out.may_build = !args.on("no-build");
  out.starts_containers = !args.on("no-start");
  out.wait_timeout_seconds = static_cast<int>(args.number("wait-timeout"));
  TRY(out.scale, counts_of(args.all("scale")));
  return out;
}

std::set<std::string> attached_services(const Args& args, const Project& project, const Up& up) {
  std::set<std::string> out;
  for (const std::string& name : up.services()) {
    const bool is_named = args.words.empty() || args.on("attach-dependencies") ||
                          std::ranges::find(args.words, name) != args.words.end();
    const bool is_wanted = args.has("attach")
                               ? std::ranges::find(args.all("attach"), name) != args.all("attach").end()
                               : is_named;
    const bool is_quiet = std::ranges::find(args.all("no-attach"), name) != args.all("no-attach").end() ||
                          find_sorted(project.section("services"), name)->text_of("attach") == "false";
    if (is_wanted && !is_quiet) out.insert(name);
  }
  return out;
}

/// `up` in the foreground. Services start on a second thread, so that logs, keys and signals work while they
/// wait for their dependencies.
class Attached {
 public:
  Attached(Call& call, const Project& project, const Up& up)
      : call_(call),
        project_(project),
        up_(up),
        prefixes_(!call.args.on("no-log-prefix"), has_colors(call)),
        followers_(call.api, prefixes_,
                   {.project = project.name,
                    .services = attached_services(call.args, project, up),
                    .follows = true,
                    .shows_timestamps = call.args.on("timestamps")}),
        watch_(call, project) {}

  [[noreturn]] void run() {
    catch_signals();
    if (const auto following = followers_.start_attached(); !following) exit_process(fail(following.error()));
    keys_.emplace(wants_menu(call_.args) && call_.ansi != "never");
    startup_ = std::async(std::launch::async, [this] { return up_.start(&is_cancelled_); });
    finish(until_end());
  }

 private:
  void show_keys() {
    const std::string watch = watch_.is_on() ? "   w  stop watching files" : "   w  watch files";
    keys_->show("d  detach" + (has_watched_files(project_) ? watch : ""));
  }

  void take_key() {
    const char key = keys_->next();
    if (key == 'd') is_detaching_ = true;
    if (key == '\n') prefixes_.print_blank();
    if (key != 'w' || !has_watched_files(project_)) return;
    if (watch_.is_on())
      watch_.stop();
    else
      watch_.start();
    show_keys();
  }

  [[noreturn]] void finish(const Result<int>& code) {
    watch_.stop();
    keys_->leave();
    exit_process(code);
  }

  /// Returns the result of the startup once, when it is complete.
  Result<> poll_startup() {
    if (has_started_ || startup_.wait_for(0s) != std::future_status::ready) return {};
    has_started_ = true;
    if (const Result<> started = startup_.get(); !started) {
      // The last lines of a failed dependency explain the failure. The wait is bounded, because a container
      // that was never restarted sends no events.
      for (int i = 0; i < 10 && !followers_.have_printed_exited(); ++i) std::this_thread::sleep_for(100ms);
      return started;
    }
    if (call_.args.on("watch")) watch_.start();
    show_keys();
    return {};
  }

  // During startup only a failure aborts: a successful exit may be what another service is waiting for.
  std::optional<Ended> aborting_exit() const {
    const Args& args = call_.args;
    const bool on_any_exit = args.on("abort-on-container-exit") || !args.get("exit-code-from").empty();
    if (on_any_exit && has_started_) return followers_.first_end();
    return on_any_exit || args.on("abort-on-container-failure") ? followers_.first_failure() : std::nullopt;
  }

  Result<int> until_end() {
    const std::string code_from = call_.args.get("exit-code-from");
    for (;; std::this_thread::sleep_for(20ms)) {
      if (asked_to_end) {
        TRYV(shut_down("Gracefully Stopping... press Ctrl+C again to force"));
        return 130;
      }
      TRYV(poll_startup());
      TRYV(followers_.status());
      if (cli::stdout_is_closed()) cli::exit_by_sigpipe();
      take_key();
      if (is_detaching_ && has_started_) return 0;
      const bool is_done = has_started_ && followers_.are_done();
      if (const auto ended = aborting_exit()) {
        TRYV(shut_down("Aborting on container exit..."));
        return code_from.empty() ? ended->code : exit_code_of(code_from, ended->code);
      }
      if (is_done) return code_from.empty() ? 0 : exit_code_of(code_from, 0);
    }
  }

  // A further signal kills the containers, and the one after that gives up.
  Result<> shut_down(const char* message) {
    keys_->leave();
    std::fprintf(stderr, "%s\n", message);
    is_cancelled_ = true;
    const int before = asked_to_end;
    auto stopping = std::async(std::launch::async, [this]() -> Result<> {
      TRYV(stop());
      if (has_started_) return {};
      // Stopping ends any post_start hook that the startup waits for. Starts in flight need a second pass.
      startup_.wait();
      return stop();
    });
    std::future<Result<>> killing;
    while (stopping.wait_for(20ms) != std::future_status::ready) {
      if (asked_to_end > before + 1) finish(130);
      // A container that cannot be killed has stopped meanwhile, or stop() reports the error.
      if (asked_to_end > before && !killing.valid())
        killing = std::async(std::launch::async, [this] { return kill(); });
    }
    TRYV(stopping.get());
    const int signals = asked_to_end;
    while (!followers_.are_drained() && followers_.status() && asked_to_end == signals)
      std::this_thread::sleep_for(20ms);
    return {};
  }

  Result<std::vector<Container>> selected_containers() const {
    TRY(ContainersByService all, containers_by_service(call_.api, project_.name));
    std::vector<Container> out;
    for (const std::string& name : up_.services()) out.insert(out.end(), all[name].begin(), all[name].end());
    return out;
  }

  Result<> stop() const {
    TRY(const std::vector<Container> all, selected_containers());
    return stop_all(call_.api, all, project_.section("services"), call_.args.get("timeout"));
  }

  Result<> kill() const {
    TRY(std::vector<Container> all, selected_containers());
    std::erase_if(all, [](const Container& container) { return container.state != "running"; });
    return all_at_once(all, [&](const Container& container) -> Result<> {
      TRYV(post(call_.api, "/containers/" + container.id + "/kill"));
      return {};
    });
  }

  /// `fallback` applies if the service never started.
  Result<int> exit_code_of(const std::string& service, int fallback) const {
    TRY(const std::vector<Container> containers, containers_of_service(call_.api, project_.name, service));
    if (containers.empty()) return fail(Code::kNotFound, "no such service: " + service);
    TRY(const State state, state_of(call_.api, containers[0].id));
    return state.status == "created" || (!has_started_ && state.exit_code == 0) ? fallback : state.exit_code;
  }

  Call& call_;
  const Project& project_;
  const Up& up_;
  Prefixes prefixes_;
  Followers followers_;
  Watch watch_;
  std::optional<Keys> keys_;
  std::atomic<bool> is_cancelled_ = false;
  std::future<Result<>> startup_;
  bool has_started_ = false;   // the result of startup_ has been taken
  bool is_detaching_ = false;  // the user pressed d; it takes effect when all services have started
};

}  // namespace

Result<int> up_command(Call& call) {
  const Args& args = call.args;
  TRY(UpWish wish, up_wish_of(args));
  TRY(const Project project, project_of(call, args.words));
  if (args.on("swarm")) return up_on_swarm(call, project, wish);
  const std::string code_from = args.get("exit-code-from");
  if (!code_from.empty() && !project.section("services").find(code_from))
    return fail(Code::kNotFound, "no such service: " + code_from);
  Up up(call, project, std::move(wish));
  TRYV(up.make());
  if (args.on("no-start")) return 0;
  if (!args.on("detach") && !args.on("wait") && !manners().rehearses) Attached(call, project, up).run();
  TRYV(up.start());
  if (args.on("wait")) TRYV(up.wait());
  return 0;
}

Result<int> scale_command(Call& call) {
  UpWish wish;
  TRY(wish.scale, counts_of(call.args.words));
  if (wish.scale.empty())
    return fail(Code::kInvalid, "scale requires at least one SERVICE=REPLICAS argument");
  for (const auto& [name, count] : wish.scale) wish.services.push_back(name);
  wish.takes_dependencies = !call.args.on("no-deps");
  TRY(const Project project, project_of(call, wish.services));
  Up up(call, project, std::move(wish));
  TRYV(up.make());
  TRYV(up.start());
  return 0;
}

Result<int> create_command(Call& call) {
  TRY(UpWish wish, up_wish_of(call.args));
  wish.starts_containers = false;
  TRY(const Project project, project_of(call, call.args.words));
  TRYV(Up(call, project, std::move(wish)).make());
  return 0;
}

Result<int> watch_command(Call& call) {
  TRY(const Project project, project_of(call, call.args.words));
  if (!has_watched_files(project))
    return fail(
        Code::kInvalid,
        "none of the selected services is configured for watch, consider setting a 'develop' section");
  if (!call.args.on("no-up")) {
    UpWish wish;
    wish.services = call.args.words;
    Up up(call, project, std::move(wish));
    TRYV(up.make());
    TRYV(up.start());
  }
  catch_signals();
  std::atomic<bool> ends = false;
  Result<> done;
  std::atomic<bool> is_done = false;
  std::thread watching([&] {
    done = watch_files(call, project, call.args.words, ends);
    is_done = true;
  });
  while (!is_done && !asked_to_end) std::this_thread::sleep_for(std::chrono::milliseconds(50));
  ends = true;
  watching.join();
  TRYV(std::move(done));
  return 0;
}

}  // namespace panal::compose
