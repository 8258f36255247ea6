// Runs child processes for blocking, client-side code: credential helpers, ssh, plugins and the like. Unlike
// the daemon's children (sys/process/spawn.h), they inherit the user's terminal, umask and environment.
#pragma once
#include <sys/types.h>

#include <string>
#include <vector>

#include "base/result.h"

namespace panal::client {

// The standard streams of a child take a descriptor or one of these values.
inline constexpr int kInheritStream = -1;
inline constexpr int kNullStream = -2;

struct ProcessOptions {
  std::vector<std::string> argv;  // argv[0] is a path or a name in PATH.
  int stdin_fd = kInheritStream;
  int stdout_fd = kInheritStream;
  int stderr_fd = kInheritStream;
  std::string description = {};                     // names the program in errors; the default is argv[0]
  std::vector<std::string> extra_environment = {};  // NAME=VALUE; only start_process() adds these
};

struct ProcessExit {
  int code = 0;    // as a shell reports it: 128 plus the number of a fatal signal
  int signal = 0;  // 0 if the process exited by itself

  static ProcessExit from_wait_status(int status);
};

struct ProcessOutput {
  ProcessExit exit;
  std::string output;
};

// Returns kNotFound if the program does not exist. The caller must reap the child.
Result<pid_t> start_process(const ProcessOptions& options);
Result<ProcessExit> wait_for_process(pid_t pid);
// Starts a program in its own session, so that Ctrl-C does not reach it. It is not a child of this process
// and needs no reaping. A program that cannot be executed is not reported.
Result<> start_detached(const ProcessOptions& options);
// Runs a program to its end and returns its stdout. More than 16 MiB of output is an error. If stdin is not
// redirected, the program reads `input`, which must be small enough for a pipe's buffer unless the program
// reads it before writing.
Result<ProcessOutput> capture_output(ProcessOptions options, std::string_view input = {});

}  // namespace panal::client
