#include "cli/terminal/stdio.h"

#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdio>

namespace panal::cli {

static std::atomic<bool> pipe_broke = false;

static bool is_closed(int fd) {
  pollfd state{fd, 0, 0};
  return ::poll(&state, 1, 0) == 1 && (state.revents & (POLLERR | POLLHUP));
}

[[noreturn]] static void exit_after_failed_write(int fd, const Error& error) {
  if (pipe_broke || is_closed(fd)) exit_by_sigpipe();
  std::fprintf(stderr, "%s\n", error.message.c_str());
  ::_exit(1);
}

Result<> write_output(int fd, std::string_view data) {
  while (!data.empty()) {
    const ssize_t n = ::write(fd, data.data(), data.size());
    if (n >= 0) {
      data.remove_prefix(static_cast<size_t>(n));
    } else if (errno == EAGAIN) {
      pollfd writable{fd, POLLOUT, 0};
      ::poll(&writable, 1, -1);
    } else if (errno != EINTR) {
      if (errno == EPIPE) pipe_broke = true;
      return fail(sys_error(errno, "write", fd == 2 ? "/dev/stderr" : "/dev/stdout"));
    }
  }
  return {};
}

bool output_pipe_broke() { return pipe_broke; }

bool stdout_is_closed() { return is_closed(1); }

void flush_or_exit() {
  errno = EIO;  // The cause of an earlier failure is lost.
  if (std::fflush(stdout) == 0 && !std::ferror(stdout)) return;
  if (errno == EBADF) return;  // The caller closed standard output on purpose.
  exit_after_failed_write(1, sys_error(errno, "write", "/dev/stdout"));
}

void write_or_exit(int fd, std::string_view data) {
  if (const auto written = write_output(fd, data); !written) exit_after_failed_write(fd, written.error());
}

void exit_by_sigpipe() {
  ::signal(SIGPIPE, SIG_DFL);
  ::raise(SIGPIPE);
  ::_exit(128 + SIGPIPE);  // The parent process blocked the signal.
}

}  // namespace panal::cli
