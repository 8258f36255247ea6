// Checks out Git repositories, for build contexts and ADD instructions. sys/process implements it with the
// git program.
#pragma once
#include <string>

#include "base/result.h"
#include "base/task.h"

namespace panal {

struct GitCheckoutOptions {
  std::string url, ref;  // `ref` is a branch, tag or commit; empty for HEAD.
  std::string commit;    // If set, the expected commit ID or a prefix of it.
  std::string dir;       // An empty directory for the files.
  bool keep_git_dir = false, submodules = true;
  std::string authorization;  // The optional Authorization header for `url`.
  std::string ssh_agent;      // The optional socket of an SSH agent.
  std::string private_dir;    // A tmpfs directory for host keys; required with `ssh_agent`.
};

class GitClient {
 public:
  virtual ~GitClient() = default;
  // Fails with kInvalid and git's message if git fails.
  virtual Task<Result<>> checkout(GitCheckoutOptions options) = 0;
};

}  // namespace panal
