#include "cli/terminal/signals.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include <algorithm>
#include <array>

namespace panal::cli {

static int pipe_fds[2] = {-1, -1};

static void write_signal(int signal_number) {
  const int saved_errno = errno;
  const char byte = static_cast<char>(signal_number);
  (void)!::write(pipe_fds[1], &byte, 1);
  errno = saved_errno;
}

static bool is_in_set(int signal_number, SignalPipe::Set set) {
  if (set == SignalPipe::Set::kInterrupts) return signal_number == SIGINT || signal_number == SIGTERM;
  if (set == SignalPipe::Set::kResize) return signal_number == SIGWINCH;
  // Signals for faults, child processes and job control concern only the client itself.
  constexpr std::array kNeverForwarded = {SIGKILL, SIGSTOP, SIGCHLD, SIGPIPE, SIGURG,  SIGSEGV, SIGBUS,
                                          SIGFPE,  SIGILL,  SIGTTIN, SIGTTOU, SIGTSTP, SIGCONT};
  return std::ranges::find(kNeverForwarded, signal_number) == kNeverForwarded.end();
}

SignalPipe::SignalPipe(Set set) {
  // A signal handler has no context, so all instances share one pipe, which is never closed.
  if (pipe_fds[0] < 0 && ::pipe2(pipe_fds, O_CLOEXEC | O_NONBLOCK) != 0) return;
  // The standard signals are 1 to 31. Real-time signals are not caught.
  for (int signal_number = 1; signal_number < 32; ++signal_number) {
    if (!is_in_set(signal_number, set)) continue;
    struct sigaction action{};
    action.sa_handler = write_signal;
    action.sa_flags = SA_RESTART;
    if (::sigaction(signal_number, &action, nullptr) == 0) caught_ += static_cast<char>(signal_number);
  }
}

SignalPipe::~SignalPipe() {
  for (const char signal_number : caught_) ::signal(signal_number, SIG_DFL);
}

int SignalPipe::fd() const { return pipe_fds[0]; }

int SignalPipe::next() {
  char signal_number = 0;
  return ::read(pipe_fds[0], &signal_number, 1) == 1 ? signal_number : 0;
}

std::string signal_name(int signal_number) {
  const char* name = ::sigabbrev_np(signal_number);
  return name ? name : std::to_string(signal_number);
}

}  // namespace panal::cli
