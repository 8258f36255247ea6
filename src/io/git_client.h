// Git repositories as a build's context or as a source of ADD. Implemented on the program git.
#pragma once
#include <string>

#include "base/result.h"
#include "base/task.h"

namespace panal {

struct GitCheckoutOptions {
  std::string url, ref;  // ref: a branch, a tag or a commit; "" for what the repository calls HEAD
  std::string commit;    // what it must be, or how its name begins; "": any
  std::string dir;       // an empty folder for the files
  bool keep_git_dir = false, submodules = true;
  std::string authorization;  // the HTTP header for `url`; empty: none
  std::string ssh_agent;      // the path of an agent's socket; empty: none
  std::string private_dir;    // for credentials, in memory; required with either of the above
};

class GitClient {
 public:
  virtual ~GitClient() = default;
  /// Checks a repository out. kInvalid: what git says against it.
  virtual Task<Result<>> checkout(GitCheckoutOptions options) = 0;
};

}  // namespace panal
