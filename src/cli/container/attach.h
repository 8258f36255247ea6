// Attaches the terminal to a container and waits for its exit. `run`, `start` and `attach` share this
// sequence.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

struct AttachOptions {
  std::string id;
  bool attach_stdin = false, attach_stdout = true, attach_stderr = true;
  bool has_tty = false;
  bool auto_remove = false;  // The daemon removes the container when it exits.
  bool start = false;        // The client starts the container after attaching.
};

// Returns the container's exit code. If the user detaches, the result is 0 when `start` is set, and
// kCancelled otherwise.
Result<int> attach_and_wait(Session& session, const AttachOptions& options);
// Fails if stdin is to be forwarded to a TTY but is not a terminal itself.
Result<> check_stdin_is_tty(bool has_tty, bool attach_stdin);

}  // namespace panal::cli
