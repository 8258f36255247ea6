// Communicates with a conmon through its attach socket, its control FIFO and its sync pipe. Internal to
// sys/crun.
#pragma once
#include "io/runtime.h"
#include "sys/loop/async_fd.h"

namespace panal {

class ConmonAttachment final : public AttachStream {
 public:
  ConmonAttachment(AsioLoop& loop, Fd fd, bool want_stdin)
      : fd_(loop, std::move(fd)), want_stdin_(want_stdin) {}
  Task<Result<Chunk>> read() override;
  Task<Result<>> write(std::string_view data) override;
  void close_stdin() override;
  void close() override { fd_.close(); }

 private:
  AsyncFd fd_;
  bool want_stdin_;
};

// Connects to an attach socket, retrying for five seconds while its backlog is full.
Task<Result<Fd>> connect_attach(AsioLoop& loop, std::string path);

// Resizes the terminal of the container or exec whose conmon works in `dir`.
void resize_terminal(const std::string& dir, int rows, int columns);

// Reads newline-terminated JSON lines from a conmon pipe.
class LineReader {
 public:
  LineReader(AsioLoop& loop, Fd fd) : loop_(loop), stream_(loop, std::move(fd)) {}
  // Returns the next line without its newline, or an empty string at the end.
  Task<Result<std::string>> read_line();
  // Closes the pipe and fails if the line does not arrive in time.
  Task<Result<std::string>> read_line(Duration timeout);
  void close() { stream_.close(); }

 private:
  Loop& loop_;
  FdStream stream_;
  std::string buffer_;
};

struct ConmonResponse {
  // The process's PID, or a negative value on failure. In an exec's second response, it is the exit code.
  int64_t data = -1;
  std::string message;
};
// Parses a line from conmon's sync pipe. An empty line means that conmon has exited, and is an error.
Result<ConmonResponse> parse_conmon_line(const std::string& line);

enum class RuntimeCall { kCreate, kExec };
// Translates crun's error output to the message that Docker gives for runc's. `program` is the executable
// that was to run. The error gets the reason kCommandNotFound or kCommandNotExecutable if the message
// mentions a missing or inaccessible file, even one other than `program`.
Error runtime_error(std::string message, const std::string& program, RuntimeCall call = RuntimeCall::kCreate);

}  // namespace panal
