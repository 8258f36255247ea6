// Runs a private ssh-agent for the key files that --ssh names, so that the user's own agent does not need
// those keys.
#pragma once
#include <string>
#include <vector>

#include "base/fd.h"

namespace panal::cli {

// The agent exits when this object is destroyed or when the process exits.
class SshKeyAgent {
 public:
  SshKeyAgent(SshKeyAgent&& other) noexcept;
  SshKeyAgent(const SshKeyAgent&) = delete;
  ~SshKeyAgent();
  // Starts an agent that listens on `socket`, and loads the keys. ssh-add prompts for passphrases on the
  // terminal.
  static Result<SshKeyAgent> start(const std::string& socket, const std::vector<std::string>& keys);

 private:
  SshKeyAgent(pid_t pid, Fd keepalive) : pid_(pid), keepalive_(std::move(keepalive)) {}

  pid_t pid_;
  Fd keepalive_;
};

}  // namespace panal::cli
