#include "unpack/child_program.h"

#include <fmt/core.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <array>
#include <cstdio>

#include "base/fd.h"

namespace panal {
namespace {

std::vector<char*> c_strings(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  pointers.reserve(strings.size() + 1);
  for (std::string& text : strings) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

// It returns only after a failure.
Result<> become_program(ChildProgram& program) {
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) return fail(sys_error(errno, "prctl"));
  TRYV(program.confine());
  for (const char* name : {"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy"})
    if (const char* value = std::getenv(name)) program.env.push_back(fmt::format("{}={}", name, value));
  ::execve(program.argv.front().c_str(), c_strings(program.argv).data(), c_strings(program.env).data());
  return fail(sys_error(errno, "exec", program.name));
}

Result<int> wait_for_program(const ChildProgram& program, pid_t pid) {
  const Fd process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
  if (!process) return fail(sys_error(errno, "pidfd_open"));
  // A pipe without a reader reports an error, whichever events are requested.
  std::array<pollfd, 3> watched = {{{process.get(), POLLIN, 0}, {1, 0, 0}, {program.request_fd, POLLIN, 0}}};
  const int timeout_ms = program.timeout ? static_cast<int>(*program.timeout / 1ms) : -1;
  bool is_late = false;
  while (!is_late && watched[0].revents == 0 && watched[1].revents == 0) {
    const int count = ::poll(watched.data(), watched.size(), timeout_ms);
    if (count < 0 && errno != EINTR) break;
    is_late = count == 0;
    if (count > 0 && (watched[2].revents & POLLIN) != 0) program.serve_request(pid);
  }
  if (watched[0].revents == 0) ::kill(pid, SIGKILL);

  int status = 0;
  if (::waitpid(pid, &status, 0) != pid) return fail(sys_error(errno, "waitpid"));
  if (is_late) return fail(Code::kTimeout, program.name + " timed out");
  if (WIFSIGNALED(status))
    return fail(Code::kInternal, fmt::format("{} was killed by signal {}", program.name, WTERMSIG(status)));
  return WEXITSTATUS(status);
}

}  // namespace

Result<int> run_child_program(ChildProgram program) {
  // Unlike unshare() and fork(), this can be repeated.
  const auto pid = static_cast<pid_t>(::syscall(SYS_clone, CLONE_NEWPID | SIGCHLD, 0L, 0L, 0L, 0L));
  if (pid < 0) return fail(sys_error(errno, "clone"));
  if (pid > 0) return wait_for_program(program, pid);
  std::fprintf(stderr, "%s\n", become_program(program).error().message.c_str());
  std::_Exit(1);
}

}  // namespace panal
