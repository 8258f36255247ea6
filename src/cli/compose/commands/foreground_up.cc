#include "cli/compose/commands/foreground_up.h"

#include <poll.h>
#include <signal.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <future>
#include <thread>

#include "cli/command/command.h"
#include "cli/compose/operations/log_follower.h"
#include "cli/compose/operations/watch.h"
#include "cli/compose/output/log_printer.h"
#include "cli/terminal/stdio.h"
#include "cli/terminal/terminal.h"
#include "client/config.h"
#include "compose/spec/scalars.h"

namespace panal::compose {

namespace {

// Reads the keyboard shortcuts of `compose up` while logs are printed, and restores the terminal afterwards.
// The menu is inactive without a terminal or when the process is in the background.
class KeyboardMenu {
 public:
  explicit KeyboardMenu(bool enabled);
  ~KeyboardMenu() { restore_terminal(); }
  KeyboardMenu(const KeyboardMenu&) = delete;
  KeyboardMenu& operator=(const KeyboardMenu&) = delete;

  bool is_active() const { return is_active_; }
  // Returns the key that was pressed, or 0. It does not block.
  char read_key() const;
  // Shows the menu text in the status line below the logs.
  void show(const std::string& text) const;
  void restore_terminal();

 private:
  bool is_active_ = false;
  termios saved_termios_{};
};

// Reads --menu, then COMPOSE_MENU. The default is true.
bool wants_menu(const cli::Args& args, const Project& project) {
  if (args.has("menu")) return args.get_bool("menu");
  // The parser sets this for spellings such as "yes", which are accepted here without a warning.
  bool is_legacy = false;
  return parse_yaml_bool(project.variable("COMPOSE_MENU"), is_legacy).value_or(true);
}

KeyboardMenu::KeyboardMenu(bool enabled) {
  const std::string term = client::get_env("TERM");
  if (!enabled || term.empty() || term == "dumb" || !::isatty(1)) return;
  // A process outside the foreground process group would be stopped when it changes the terminal's settings.
  if (::tcgetpgrp(0) != ::getpgrp() || ::tcgetattr(0, &saved_termios_) != 0) return;
  termios raw = saved_termios_;
  raw.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);  // Ctrl+C still sends SIGINT.
  is_active_ = ::tcsetattr(0, TCSANOW, &raw) == 0;
}

char KeyboardMenu::read_key() const {
  pollfd terminal{0, POLLIN, 0};
  char key = 0;
  if (!is_active_ || ::poll(&terminal, 1, 0) != 1 || ::read(0, &key, 1) != 1) return 0;
  return key;
}

void KeyboardMenu::show(const std::string& text) const {
  // The menu is hidden if the terminal is too narrow, because a status line that wraps could not be erased.
  const int columns = cli::terminal_size().columns;
  if (is_active_) set_status_line(columns > static_cast<int>(text.size()) ? text : "");
}

void KeyboardMenu::restore_terminal() {
  if (!is_active_) return;
  set_status_line("");
  ::tcsetattr(0, TCSANOW, &saved_termios_);
  is_active_ = false;
}

std::atomic<int> interrupts = 0;

// Whether the command stops the service when it ends. A mere dependency may serve others, so it keeps
// running.
bool is_in_foreground(const Args& args, const SelectedService& service) {
  return service.is_named || service.name == args.get("exit-code-from");
}

// Whether the service's logs are shown. --attach replaces the default selection, and --no-attach and
// `attach: false` remove services from it.
bool shows_logs_of(const Args& args, const Project& project, const SelectedService& service) {
  const auto lists = [&](std::string_view flag) {
    return std::ranges::count(args.get_list(flag), service.name) > 0;
  };
  if (lists("no-attach") || project.find_service(service.name)->text_of("attach") == "false") return false;
  return args.has("attach") ? lists("attach") : service.is_named || args.get_bool("attach-dependencies");
}

// The command lasts as long as the services on the command line. Without any, it lasts as long as those whose
// logs it shows, or else as all of them.
FollowOptions foreground_follow_options(const Args& args, const Project& project,
                                        const Converger& converger) {
  std::set<std::string> shown;
  for (const SelectedService& service : converger.services())
    if (shows_logs_of(args, project, service)) shown.insert(service.name);
  FollowOptions out{.project = project.name,
                    .services = shown,
                    .awaited = std::set<std::string>(),
                    .follow = true,
                    .show_timestamps = args.get_bool("timestamps")};
  const bool awaits_only_shown = args.positional.empty() && !shown.empty();
  for (const SelectedService& service : converger.services()) {
    const bool is_shown = shown.contains(service.name);
    if (!is_in_foreground(args, service)) continue;
    if (awaits_only_shown && !is_shown && service.name != args.get("exit-code-from")) continue;
    out.services->insert(service.name);
    out.awaited->insert(service.name);
    if (!is_shown) out.muted.insert(service.name);
  }
  return out;
}

// Runs the main loop of a foreground `up`. Services start on a second thread, so that logs, keys and signals
// work while the services wait for their dependencies.
class ForegroundUp {
 public:
  ForegroundUp(const CommandContext& ctx, const Project& project, const Converger& converger)
      : ctx_(ctx),
        project_(project),
        converger_(converger),
        printer_(!ctx.args.get_bool("no-log-prefix"), should_use_colors(ctx)),
        follower_(ctx, printer_, foreground_follow_options(ctx.args, project, converger)),
        watch_(ctx, project, {.services = ctx.args.positional}) {}

  [[noreturn]] void run() {
    count_interrupts();
    if (const auto following = follower_.start_attached(); !following) exit_process(fail(following.error()));
    menu_.emplace(wants_menu(ctx_.args, project_) && ctx_.ansi != "never");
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

  // Checks whether the startup thread has finished. The first call that finds it finished returns its error,
  // or else starts --watch and shows the menu. All other calls succeed and do nothing.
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

  // Returns the container exit that stops the project because of an --abort-on flag or --exit-code-from.
  // During startup only a failure aborts: a successful exit may be what another service is waiting for.
  std::optional<ContainerExit> aborting_exit() const {
    const Args& args = ctx_.args;
    const bool on_any_exit = args.get_bool("abort-on-container-exit") || !args.get("exit-code-from").empty();
    if (on_any_exit && has_started_) return follower_.first_exit();
    return on_any_exit || args.get_bool("abort-on-container-failure") ? follower_.first_failure()
                                                                      : std::nullopt;
  }

  // Polls the startup, the logs and the keyboard. Returns the exit code, which is 130 after an interrupt.
  Result<int> run_until_exit() {
    const std::string code_from = ctx_.args.get("exit-code-from");
    for (;; std::this_thread::sleep_for(20ms)) {
      if (interrupt_count() > 0) {
        TRYV(shut_down("Gracefully Stopping... press Ctrl+C again to force"));
        return 130;
      }
      TRYV(poll_startup());
      TRYV(follower_.status());
      // Silent containers cause no write that would detect a closed pipe.
      if (cli::stdout_is_closed()) cli::exit_by_sigpipe();
      handle_key();
      // Exiting earlier would end the startup thread before it has started all services.
      if (is_detaching_ && has_started_) return 0;
      // This is read before aborting_exit(), so that an exit between the two calls is not missed.
      const bool is_done = has_started_ && follower_.has_finished();
      if (const auto exit = aborting_exit()) {
        TRYV(shut_down("Aborting on container exit..."));
        return code_from.empty() ? exit->code : exit_code_of(code_from, exit->code);
      }
      if (is_done) return code_from.empty() ? 0 : exit_code_of(code_from, 0);
    }
  }

  // Stops the containers gracefully. An interrupt during the shutdown kills them, and another one exits
  // immediately.
  Result<> shut_down(const char* message) {
    menu_->restore_terminal();
    std::fprintf(stderr, "%s\n", message);
    is_cancelled_ = true;
    const int interrupts_before = interrupt_count();
    auto stopping = std::async(std::launch::async, [this]() -> Result<> {
      TRYV(stop());
      if (has_started_) return {};
      // Stopping ends any post_start hook that the startup waits for. Starts in flight need a second pass.
      startup_.wait();
      return stop();
    });
    std::future<Result<>> killing;
    while (stopping.wait_for(20ms) != std::future_status::ready) {
      if (interrupt_count() > interrupts_before + 1) finish(130);
      // A container that cannot be killed has stopped meanwhile, or stop() reports the error.
      if (interrupt_count() > interrupts_before && !killing.valid())
        killing = std::async(std::launch::async, [this] { return kill(); });
    }
    TRYV(stopping.get());
    // Wait for the last log lines, unless the user interrupts again.
    const int signals = interrupt_count();
    while (!follower_.is_drained() && follower_.status() && interrupt_count() == signals)
      std::this_thread::sleep_for(20ms);
    return {};
  }

  Result<std::vector<ProjectContainer>> foreground_containers() const {
    TRY(ContainersByService by_service, list_containers_by_service(ctx_, project_.name));
    std::vector<ProjectContainer> out;
    for (const SelectedService& service : converger_.services()) {
      const std::vector<ProjectContainer>& containers = by_service[service.name];
      if (is_in_foreground(ctx_.args, service)) out.insert(out.end(), containers.begin(), containers.end());
    }
    return out;
  }

  Result<> stop() const {
    TRY(const std::vector<ProjectContainer> containers, foreground_containers());
    return stop_dependents_first(ctx_, project_, containers, stop_options(ctx_.args));
  }

  Result<> kill() const {
    TRY(std::vector<ProjectContainer> containers, foreground_containers());
    std::erase_if(containers, [](const ProjectContainer& container) { return !container.is_running(); });
    return for_each_parallel(ctx_, containers, [&](const ProjectContainer& container) {
      return ctx_.client.containers().kill(container.id);
    });
  }

  // Returns the exit code of the service's first container, for --exit-code-from. `fallback` applies if that
  // container never started.
  Result<int> exit_code_of(const std::string& service, int fallback) const {
    TRY(const std::vector<ProjectContainer> containers,
        list_service_containers(ctx_, project_.name, service));
    if (containers.empty()) return fail(Code::kNotFound, "no such service: " + service);
    TRY(const client::ContainerDetails state, ctx_.client.containers().inspect(containers[0].id));
    // An aborted startup is not a success, even if this service exited with 0.
    return state.status == "created" || (!has_started_ && state.exit_code == 0) ? fallback : state.exit_code;
  }

  const CommandContext& ctx_;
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

void count_interrupts() {
  for (const int number : {SIGINT, SIGTERM}) ::signal(number, [](int) { ++interrupts; });
}

int interrupt_count() { return interrupts; }

void run_in_foreground(const CommandContext& ctx, const Project& project, const Converger& converger) {
  ForegroundUp(ctx, project, converger).run();
}

}  // namespace panal::compose
