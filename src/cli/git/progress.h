// Waits until the leader has dealt with the followed projects, and reports what became of them.
#pragma once
#include "cli/command/session.h"
#include "model/git_status.h"

namespace panal::git {

struct Awaited {
  std::string source = {};                    // empty: all
  std::optional<std::string> directory = {};  // unset: all of the source
  bool asks = false;                          // It puts the projects' questions to the user.
  bool accepts_all = false;
};

// Returns the exit code 1 if a repository or a project needs attention.
Result<int> await_projects(const client::Client& client, const Awaited& awaited);

}  // namespace panal::git
