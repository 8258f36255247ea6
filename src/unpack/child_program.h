// Runs another program as the first process of a new PID namespace, so that its children end with it. This
// process stays outside, and ends the program once the daemon stops reading its output.
#pragma once
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace panal {

struct ChildProgram {
  std::string name;  // for errors
  std::vector<std::string> argv;
  std::vector<std::string> env;       // in addition to this process's proxy settings
  std::function<Result<>()> confine;  // runs in the new process
  std::optional<Duration> timeout = {};
  // Runs in this process, with the program's PID, whenever `request_fd` is readable.
  std::function<void(int)> serve_request = {};
  int request_fd = -1;
};

// Returns the exit status. If the program cannot start, that is 1, and the error has been printed.
Result<int> run_child_program(ChildProgram program);

}  // namespace panal
