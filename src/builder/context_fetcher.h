// Brings files into a build's workspace from a request body, a URL or a Git repository. Each call creates a
// new directory. Archives are extracted in the sandbox of panal-unpack.
#pragma once
#include "builder/build_client.h"
#include "builder/build_policy.h"
#include "builder/workspace.h"

namespace panal {

class ContextFetcher {
 public:
  // `client` is null for a classic build. Otherwise it provides the credentials for Git.
  ContextFetcher(BuildDeps& deps, BuildWorkspace& workspace, BuildClient* client, const BuildPolicy* policy,
                 std::shared_ptr<CancelToken> cancel)
      : deps_(deps), workspace_(workspace), client_(client), policy_(policy), cancel_(std::move(cancel)) {}

  // Extracts a tar archive. BuildKit also accepts a Dockerfile in place of the archive.
  Task<Result<BuildContext>> read_body(Source body);
  // Downloads a Git repository, an archive or a Dockerfile.
  Task<Result<BuildContext>> fetch(std::string url, bool keep_git_dir = false);
  // Checks out a Git repository and returns its directory. See model/git_reference.h for the syntax of
  // `remote`. If `commit` is set, the checkout must match it.
  Task<Result<std::string>> check_out(std::string remote, bool keep_git_dir, std::string commit = {});

 private:
  Task<Result<>> extract(Source tar, std::string root);

  BuildDeps& deps_;
  BuildWorkspace& workspace_;
  BuildClient* client_;
  const BuildPolicy* policy_;
  std::shared_ptr<CancelToken> cancel_;
};

}  // namespace panal
