#pragma once
#include "io/git_client.h"
#include "sys/loop/asio_loop.h"

namespace panal {

/// Nothing of the machine's or the user's configuration counts, no program is asked for a password, and no
/// address leads to local files.
class GitCli final : public GitClient {
 public:
  explicit GitCli(AsioLoop& loop) : loop_(loop) {}
  Task<Result<>> checkout(GitCheckoutOptions options) override;

 private:
  AsioLoop& loop_;
};

}  // namespace panal
