// Attaching to containers: for run, start and attach.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

struct AttachOptions {
  std::string id;
  bool attach_stdin = false, attach_stdout = true, attach_stderr = true;
  bool has_tty = false;      // the program has one
  bool auto_remove = false;  // the container is removed when it ends
  bool start = false;        // it does not run yet
};

/// The program's exit code; 0 if the user leaves it alone. An error is the engine's when it does not start.
Result<int> attach_and_wait(Session& session, const AttachOptions& options);
/// --detach-keys, the settings' or ctrl-p,ctrl-q.
Result<std::string> resolve_detach_keys(const Session& session);
std::string resolve_platform(const Args& args);

}  // namespace panal::cli
