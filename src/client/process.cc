#include "client/process.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "base/fd.h"

namespace panal::client {

// Returns pointers into `options`, terminated by null.
static std::vector<char*> make_argv(const ProcessOptions& options) {
  std::vector<char*> argv;
  argv.reserve(options.argv.size() + 1);
  for (const std::string& argument : options.argv) argv.push_back(const_cast<char*>(argument.c_str()));
  argv.push_back(nullptr);
  return argv;
}

// Returns pairs of a source and the child's descriptor.
static std::array<std::pair<int, int>, 3> standard_streams(const ProcessOptions& options) {
  return {{{options.stdin_fd, 0}, {options.stdout_fd, 1}, {options.stderr_fd, 2}}};
}

ProcessExit ProcessExit::from_wait_status(int status) {
  if (WIFEXITED(status)) return {.code = WEXITSTATUS(status)};
  return {.code = 128 + WTERMSIG(status), .signal = WTERMSIG(status)};
}

Result<pid_t> start_process(const ProcessOptions& options) {
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  for (const auto& [source, target] : standard_streams(options)) {
    if (source == kNullStream) ::posix_spawn_file_actions_addopen(&actions, target, "/dev/null", O_RDWR, 0);
    if (source >= 0) ::posix_spawn_file_actions_adddup2(&actions, source, target);
  }

  // The client ignores SIGPIPE, and a child would inherit that.
  sigset_t default_signals;
  ::sigemptyset(&default_signals);
  ::sigaddset(&default_signals, SIGPIPE);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigdefault(&attributes, &default_signals);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);

  const std::vector<char*> argv = make_argv(options);
  std::vector<char*> variables;
  variables.reserve(options.extra_environment.size());
  for (const std::string& variable : options.extra_environment)
    variables.push_back(const_cast<char*>(variable.c_str()));
  // Of two entries with one name, getenv() takes the first, but a shell the last.
  for (char** inherited = environ; *inherited; ++inherited) {
    const auto replaces = [entry = std::string_view(*inherited)](std::string_view extra) {
      return entry.starts_with(extra.substr(0, extra.find('=') + 1));
    };
    if (std::ranges::none_of(options.extra_environment, replaces)) variables.push_back(*inherited);
  }
  variables.push_back(nullptr);
  pid_t pid = 0;
  const int error = ::posix_spawnp(&pid, argv[0], &actions, &attributes, argv.data(), variables.data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error)
    return fail(
        sys_error(error, "start", options.description.empty() ? options.argv[0] : options.description));
  return pid;
}

Result<ProcessExit> wait_for_process(pid_t pid) {
  int status = 0;
  while (::waitpid(pid, &status, 0) < 0)
    if (errno != EINTR) return fail(sys_error(errno, "waitpid"));
  return ProcessExit::from_wait_status(status);
}

// The intermediate child exits at once, which makes init the parent of the program. Other threads may hold
// locks during fork(), so the children make only async-signal-safe calls.
Result<> start_detached(const ProcessOptions& options) {
  const std::vector<char*> argv = make_argv(options);
  const pid_t intermediate = ::fork();
  if (intermediate < 0) return fail(sys_error(errno, "fork"));
  if (intermediate == 0) {
    if (::fork() != 0) ::_exit(0);
    ::setsid();
    for (const auto& [source, target] : standard_streams(options)) {
      if (source == kNullStream) ::dup2(::open("/dev/null", O_RDWR | O_CLOEXEC), target);
      if (source >= 0) ::dup2(source, target);
    }
    ::execvp(argv[0], argv.data());
    ::_exit(127);
  }
  (void)wait_for_process(intermediate);  // Its exit status carries no information.
  return {};
}

Result<ProcessOutput> capture_output(ProcessOptions options, std::string_view input) {
  TRY(auto stdin_pipe, make_pipe());
  TRY(auto stdout_pipe, make_pipe());
  if (options.stdin_fd == kInheritStream) options.stdin_fd = stdin_pipe.first.get();
  options.stdout_fd = stdout_pipe.second.get();
  TRY(const pid_t pid, start_process(options));
  // The child's ends of the pipes are closed here, or the output would never reach its end.
  stdin_pipe.first.reset();
  stdout_pipe.second.reset();

  (void)write_all(stdin_pipe.second.get(), input);  // The exit status reports a program that exits early.
  stdin_pipe.second.reset();
  auto output = read_all(stdout_pipe.first.get());
  stdout_pipe.first.reset();  // A program that exceeds the limit must not block on the pipe.
  TRY(const ProcessExit exit, wait_for_process(pid));
  if (!output) return fail(output.error());
  return ProcessOutput{exit, std::move(*output)};
}

}  // namespace panal::client
