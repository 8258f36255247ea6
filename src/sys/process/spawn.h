// Starts programs without a shell. All of the daemon's descriptors are close-on-exec, so a child inherits
// only those that its options list.
#pragma once
#include <string>
#include <utility>
#include <vector>

#include "base/fd.h"
#include "sys/loop/asio_loop.h"

namespace panal {

struct SpawnOptions {
  std::vector<std::string> argv;  // argv[0] is a path or a name in PATH.
  std::vector<std::string> env;   // Overrides variables of the daemon's environment.
  std::string cwd;
  std::string net_namespace;             // The path of a namespace; by default, the caller's is used.
  bool new_process_group = false;        // The group's ID is the child's PID.
  std::vector<std::pair<int, int>> fds;  // {parent's, child's} descriptor; 0 to 2 default to /dev/null.
  std::vector<int> inherited_fds;        // These keep their numbers, which `fds` must not assign.
};

// Returns the child's PID. The caller must reap it with wait_status(). `argv` must not be empty, each entry
// of `env` must have the form NAME=VALUE, and the child's descriptor numbers must be below 100.
Result<int> spawn(const SpawnOptions& options);
// Reaps a child and returns its exit code, or 128 plus the signal number. If `timeout` expires, it kills the
// child and fails with kTimeout.
Task<Result<int>> wait_status(AsioLoop& loop, int pid, std::optional<Duration> timeout = std::nullopt);

// Reads `fd` to its end, so that the program never blocks on it, but keeps only about `limit_bytes`.
Task<void> collect_program_output(AsioLoop& loop, Fd fd, std::string& output, size_t limit_bytes = 16 << 20);

struct ProgramOutput {
  int status = 0;
  std::string out, err;
};
// Runs a program with `input` as its standard input. A nonzero exit status is not an error. If `timeout`
// expires, it kills the program's process group and fails. Output beyond about 16 MiB per stream is
// discarded. After the program has exited, the call waits without a timeout for any children that hold its
// pipes open.
Task<Result<ProgramOutput>> run_program(AsioLoop& loop, std::vector<std::string> argv, std::string input = {},
                                        Duration timeout = 60s, std::string net_namespace = {},
                                        std::vector<std::string> env = {});

}  // namespace panal
