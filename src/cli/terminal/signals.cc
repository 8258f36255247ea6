#include "cli/terminal/signals.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include <algorithm>
#include <array>

namespace panal::cli {

static int ends[2] = {-1, -1};

static void note(int number) {
  const int before = errno;
  const char byte = static_cast<char>(number);
  (void)!::write(ends[1], &byte, 1);
  errno = before;
}

Signals::Signals(Which which) {
  if (ends[0] < 0 && ::pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return;
  // Those of faults, of children and of the terminal's jobs are this program's own affair.
  constexpr std::array kOwn = {SIGKILL, SIGSTOP, SIGCHLD, SIGPIPE, SIGURG,  SIGSEGV, SIGBUS,
                               SIGFPE,  SIGILL,  SIGTTIN, SIGTTOU, SIGTSTP, SIGCONT};
  for (int number = 1; number < 32; ++number) {
    const bool is_end = number == SIGINT || number == SIGTERM;
    const bool is_other = std::ranges::find(kOwn, number) == kOwn.end();
    const bool wanted =
        number == SIGWINCH || (which == Which::kEnds ? is_end : which == Which::kAll && is_other);
    if (!wanted) continue;
    struct sigaction action{};
    action.sa_handler = note;
    action.sa_flags = SA_RESTART;
    if (::sigaction(number, &action, nullptr) == 0) caught_ += static_cast<char>(number);
  }
}

Signals::~Signals() {
  for (const char number : caught_) ::signal(number, SIG_DFL);
}

int Signals::fd() const { return ends[0]; }

int Signals::next() {
  char number = 0;
  return ::read(ends[0], &number, 1) == 1 ? number : 0;
}

std::string signal_name(int number) {
  const char* name = ::sigabbrev_np(number);
  return name ? name : std::to_string(number);
}

}  // namespace panal::cli
