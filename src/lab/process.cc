#include "lab/process.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>

#include "base/fd.h"
#include "base/text.h"

namespace panal {

uint64_t process_start_time(int pid) {
  auto text = read_file("/proc/" + std::to_string(pid) + "/stat", 4096);
  if (pid <= 0 || !text) return 0;
  // The command name in parentheses can contain spaces. After it, field 0 is the state (Z is a zombie and X
  // is dead) and field 19 is the start time.
  const auto fields = split(std::string_view(*text).substr(text->rfind(')') + 2), ' ');
  if (fields.size() < 20 || fields[0] == "Z" || fields[0] == "X") return 0;
  return std::strtoull(fields[19].c_str(), nullptr, 10);
}

bool is_process_alive(int pid, uint64_t start) {
  return pid > 0 && start != 0 && process_start_time(pid) == start;
}

void terminate_process(int pid, uint64_t start, int signal) {
  if (!is_process_alive(pid, start)) return;
  ::kill(pid, signal);
  for (int attempt = 0; attempt < 300 && is_process_alive(pid, start); ++attempt) {
    // This reaps the process if it is a child of this one.
    (void)::waitpid(pid, nullptr, WNOHANG);
    if (attempt == 200) ::kill(pid, SIGKILL);
    ::usleep(10'000);
  }
}

bool poll_until(const std::function<bool()>& condition) {
  for (int attempt = 0; attempt < 3000; ++attempt) {
    if (condition()) return true;
    ::usleep(20'000);
  }
  return false;
}

}  // namespace panal
