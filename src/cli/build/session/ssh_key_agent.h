// An SSH agent for key files that --ssh names: the user's own one need not know them.
#pragma once
#include <string>
#include <vector>

#include "base/fd.h"

namespace panal::cli {

/// Ends with this, or with this program.
class SshKeyAgent {
 public:
  SshKeyAgent(SshKeyAgent&& other) noexcept;
  SshKeyAgent(const SshKeyAgent&) = delete;
  ~SshKeyAgent();
  /// `socket`: where it will listen. ssh-add asks for passphrases on the terminal.
  static Result<SshKeyAgent> start(const std::string& socket, const std::vector<std::string>& keys);

 private:
  SshKeyAgent(pid_t pid, Fd keepalive) : pid_(pid), keepalive_(std::move(keepalive)) {}

  pid_t pid_;
  Fd keepalive_;
};

}  // namespace panal::cli
