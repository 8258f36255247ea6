// Delegates work to other `panal` commands, which then use the same daemon and terminal.
#pragma once
#include "cli/compose/operations/context.h"

namespace panal::compose {

// Removes the status line while another command draws on the terminal.
class StatusLineGuard {
 public:
  StatusLineGuard() : line_(set_status_line("")) {}
  ~StatusLineGuard() {
    if (!line_.empty()) set_status_line(line_);
  }
  StatusLineGuard(const StatusLineGuard&) = delete;
  StatusLineGuard& operator=(const StatusLineGuard&) = delete;

 private:
  std::string line_;
};

// Runs `panal ARGS...` in this process, prints its error and returns its exit code. The command must not
// handle signals, change the terminal's mode or exit the process.
Result<int> run_cli(const Context& ctx, std::vector<std::string> args);

// Runs `panal ARGS...` as a child process and returns its exit code. This is for builds and interactive
// commands, which install process-wide signal handlers. If `input` is set, it replaces standard input.
// `environment` holds additional variables as NAME=VALUE.
Result<int> spawn_cli(const Context& ctx, const std::vector<std::string>& args,
                      const std::string* input = nullptr, const std::vector<std::string>& environment = {});

}  // namespace panal::compose
