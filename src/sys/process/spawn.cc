#include "sys/process/spawn.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <thread>

#include "sys/loop/async_fd.h"

extern char** environ;

namespace panal {

// Calls posix_spawnp() with the umask 022, and returns 0 or an errno. Child processes create mount points and
// files that containers see, so they need the usual umask instead of the daemon's restrictive one. The umask
// is per process, except in a thread that has called unshare(CLONE_FS). `net_namespace` may be invalid.
static int start_program(pid_t& pid, const posix_spawn_file_actions_t& actions,
                         const posix_spawnattr_t& attributes, const Fd& net_namespace, char* const* argv,
                         char* const* env) {
  int error = 0;
  std::thread([&] {
    if (::unshare(CLONE_FS) != 0 || (net_namespace && ::setns(net_namespace.get(), CLONE_NEWNET) != 0)) {
      error = errno;
      return;
    }
    ::umask(022);
    error = ::posix_spawnp(&pid, argv[0], &actions, &attributes, argv, env);
  }).join();
  return error;
}

Result<int> spawn(const SpawnOptions& options) {
  Fd net_namespace;
  if (!options.net_namespace.empty()) {
    net_namespace = Fd(::open(options.net_namespace.c_str(), O_RDONLY | O_CLOEXEC));
    if (!net_namespace) return fail(sys_error(errno, "open", options.net_namespace));
  }
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  // The standard streams that the options do not list are connected to /dev/null.
  std::array<bool, 3> given{};
  for (const auto& [ours, child_fd] : options.fds)
    if (child_fd < 3) given[static_cast<size_t>(child_fd)] = true;
  for (int n = 0; n < 3; ++n)
    if (!given[static_cast<size_t>(n)])
      posix_spawn_file_actions_addopen(&actions, n, "/dev/null", n == 0 ? O_RDONLY : O_WRONLY, 0);
  // A target number may equal another source, so all sources are first duplicated to high numbers.
  std::vector<Fd> moved_fds;
  for (const auto& [parent_fd, child_fd] : options.fds) {
    moved_fds.emplace_back(::fcntl(parent_fd, F_DUPFD_CLOEXEC, 100));
    if (!moved_fds.back()) {
      const int error = errno;
      posix_spawn_file_actions_destroy(&actions);
      return fail(sys_error(error, "exec", options.argv[0]));
    }
    posix_spawn_file_actions_adddup2(&actions, moved_fds.back().get(), child_fd);
  }
  // Duplicating a descriptor onto itself clears its close-on-exec flag in the child.
  for (const int fd : options.inherited_fds) posix_spawn_file_actions_adddup2(&actions, fd, fd);
  if (!options.cwd.empty()) posix_spawn_file_actions_addchdir_np(&actions, options.cwd.c_str());

  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  // A child would otherwise inherit the signals that the daemon blocks or ignores.
  sigset_t none, defaults;
  sigemptyset(&none);
  sigemptyset(&defaults);
  for (const int s : {SIGPIPE, SIGTERM, SIGINT, SIGHUP, SIGCHLD}) sigaddset(&defaults, s);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &defaults);
  posix_spawnattr_setflags(&attributes,
                           static_cast<short>(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF |
                                              (options.new_process_group ? POSIX_SPAWN_SETPGROUP : 0)));

  std::vector<char*> argv, env;
  for (const auto& a : options.argv) argv.push_back(const_cast<char*>(a.c_str()));
  argv.push_back(nullptr);
  // Returns whether `options.env` overrides the variable, which is given as "NAME=VALUE".
  const auto replaced = [&options](std::string_view variable) {
    return std::ranges::any_of(options.env, [&](const std::string& e) {
      return variable.starts_with(std::string_view(e).substr(0, e.find('=') + 1));
    });
  };
  for (char** e = environ; *e; ++e)
    if (!replaced(*e)) env.push_back(*e);
  for (const auto& e : options.env) env.push_back(const_cast<char*>(e.c_str()));
  env.push_back(nullptr);
  pid_t pid = 0;
  const int error = start_program(pid, actions, attributes, net_namespace, argv.data(), env.data());
  posix_spawn_file_actions_destroy(&actions);
  posix_spawnattr_destroy(&attributes);
  if (error) return fail(sys_error(error, "exec", options.argv[0]));
  return pid;
}

// Returns false if the timeout expires first. The child is not reaped.
static Task<bool> wait_for_exit(AsioLoop& loop, int pid, std::optional<Duration> timeout) {
  const auto exited = co_await wait_pid(loop, pid, timeout);
  if (exited || exited.error().code == Code::kTimeout) co_return exited.has_value();

  // No descriptor is left for a pidfd, so poll.
  const auto has_exited = [pid] {
    siginfo_t info{};
    return ::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
           info.si_pid != 0;
  };
  co_return co_await poll_until(loop, 20ms, has_exited, timeout);
}

Task<Result<int>> wait_status(AsioLoop& loop, int pid, std::optional<Duration> timeout) {
  const bool in_time = co_await wait_for_exit(loop, pid, timeout);
  if (!in_time) {
    ::kill(pid, SIGKILL);
    co_await wait_for_exit(loop, pid, std::nullopt);
  }
  int status = 0;
  if (::waitpid(pid, &status, 0) != pid) co_return fail(sys_error(errno, "waitpid"));
  if (!in_time) co_return fail(Code::kTimeout, "process " + std::to_string(pid) + " is still running");
  co_return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

Task<void> collect_program_output(AsioLoop& loop, Fd fd, std::string& output, size_t limit_bytes) {
  FdStream stream(loop, std::move(fd));
  std::array<char, 16384> chunk;
  for (;;) {
    auto n = co_await stream.read(chunk);
    if (!n || *n == 0) co_return;
    if (output.size() < limit_bytes) output.append(chunk.data(), *n);
  }
}

static Task<void> write_input(AsioLoop& loop, Fd fd, std::string data) {
  FdStream stream(loop, std::move(fd));
  (void)co_await stream.write(data);  // The program need not read all of its input.
}

Task<Result<ProgramOutput>> run_program(AsioLoop& loop, std::vector<std::string> argv, std::string input,
                                        Duration timeout, std::string net_namespace,
                                        std::vector<std::string> env) {
  CO_TRY(auto in, make_pipe());
  CO_TRY(auto out, make_pipe());
  CO_TRY(auto err, make_pipe());
  SpawnOptions options;
  options.argv = std::move(argv);
  options.env = std::move(env);
  options.net_namespace = std::move(net_namespace);
  options.new_process_group = true;
  const std::string name = options.argv[0];
  options.fds = {{in.first.get(), 0}, {out.second.get(), 1}, {err.second.get(), 2}};
  CO_TRY(const int pid, spawn(options));
  in.first.reset();
  out.second.reset();
  err.second.reset();
  ProgramOutput result;
  Scope scope;
  scope.spawn(write_input(loop, std::move(in.second), std::move(input)));
  scope.spawn(collect_program_output(loop, std::move(out.first), result.out));
  scope.spawn(collect_program_output(loop, std::move(err.first), result.err));
  auto status = co_await wait_status(loop, pid, timeout);
  if (!status) ::kill(-pid, SIGKILL);  // Its children still hold the pipes open.
  co_await scope.join();
  if (!status) co_return fail(wrap(name, status.error()));
  result.status = *status;
  co_return std::move(result);
}

}  // namespace panal
