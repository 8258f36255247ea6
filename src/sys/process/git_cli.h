// Implements GitClient by running the git program.
#pragma once
#include "io/git_client.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// git ignores the system's and the user's configuration, never prompts for a password, and cannot fetch from
// local paths.
class GitCli final : public GitClient {
 public:
  explicit GitCli(AsioLoop& loop) : loop_(loop) {}
  Task<Result<>> checkout(GitCheckoutOptions options) override;

 private:
  AsioLoop& loop_;
};

}  // namespace panal
