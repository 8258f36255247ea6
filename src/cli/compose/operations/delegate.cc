#include "cli/compose/operations/delegate.h"

#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>

#include "base/check.h"
#include "base/fd.h"
#include "cli/command/parse.h"
#include "cli/command/session.h"
#include "cli/files/user_files.h"
#include "client/process.h"

namespace panal::compose {

namespace {

std::atomic<pid_t> child_pid = 0;

// The terminal sends SIGINT and SIGQUIT to the child too, so only SIGTERM needs forwarding.
void forward_signal(int number) {
  if (const pid_t pid = child_pid; pid != 0 && number == SIGTERM) ::kill(pid, number);
}

// While a child runs, termination signals stop only the child, so that this process can clean up afterwards.
// A signal that is ignored or already has a handler is left alone.
class ChildSignalGuard {
 public:
  ChildSignalGuard() {
    for (const int number : {SIGINT, SIGQUIT, SIGTERM}) {
      struct sigaction current = {};
      ::sigaction(number, nullptr, &current);
      if (current.sa_handler != SIG_DFL) continue;
      ::signal(number, forward_signal);
      changed_.push_back(number);
    }
  }
  ~ChildSignalGuard() {
    child_pid = 0;
    for (const int number : changed_) ::signal(number, SIG_DFL);
  }
  ChildSignalGuard(const ChildSignalGuard&) = delete;
  ChildSignalGuard& operator=(const ChildSignalGuard&) = delete;

 private:
  std::vector<int> changed_;
};

}  // namespace

Result<int> run_cli(const Context& ctx, std::vector<std::string> args) {
  const cli::Command* command = cli::find_command(args);
  CHECK(command != nullptr);
  std::string deprecation_notices;
  TRY(cli::Args parsed,
      cli::parse_args(args, command->flags, command->stops_at_positional, deprecation_notices));
  cli::Session session{.program = "panal",
                       .command_path = "panal " + std::string(command->name),
                       .bin_dir = ctx.bin_dir,
                       .command = *command,
                       .args = std::move(parsed),
                       .config = ctx.config,
                       .connection = ctx.connection,
                       .client = ctx.client};
  const StatusLineGuard status_line;
  const Result<int> code = command->run(session);
  std::fflush(stdout);
  if (!code) cli::print_error(code.error().message);
  return code.value_or(1);
}

// For a sandbox, which has no program to execute.
static Result<pid_t> fork_cli(const Context& ctx, const std::vector<std::string>& args,
                              client::ProcessOptions options) {
  std::fflush(nullptr);
  const pid_t pid = ::fork();
  if (pid < 0) return fail(sys_error(errno, "fork"));
  if (pid > 0) return pid;
  if (options.stdin_fd >= 0) ::dup2(options.stdin_fd, STDIN_FILENO);
  for (std::string& variable : options.extra_environment) ::putenv(variable.data());
  ::_exit(run_cli(ctx, args).value_or(1));
}

Result<int> spawn_cli(const Context& ctx, const std::vector<std::string>& args, const std::string* input,
                      const std::vector<std::string>& environment) {
  client::ProcessOptions options{.argv = client::to_command_line_flags(ctx.config, ctx.connection)};
  options.argv.insert(options.argv.begin(), ctx.bin_dir + "/panal");
  options.argv.insert(options.argv.end(), args.begin(), args.end());
  options.extra_environment = environment;
  Fd input_file;
  if (input) {
    TRY(input_file, cli::make_input_file(*input));
    options.stdin_fd = input_file.get();
  }
  const ChildSignalGuard signals;
  const StatusLineGuard status_line;
  TRY(const pid_t pid, ctx.bin_dir.empty() ? fork_cli(ctx, args, options) : client::start_process(options));
  child_pid = pid;
  TRY(const client::ProcessExit exit, client::wait_for_process(pid));
  return exit.code;
}

}  // namespace panal::compose
