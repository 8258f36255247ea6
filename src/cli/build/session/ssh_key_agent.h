// An SSH agent for key files that --ssh names: the user's own one need not know them.
#pragma once
#include <string>
#include <vector>

#include "base/fd.h"

namespace panal::cli {

/// Ends with this, or with this program.
class KeyAgent {
 public:
  KeyAgent(KeyAgent&& other) noexcept;
  KeyAgent(const KeyAgent&) = delete;
  ~KeyAgent();
  /// `socket`: where it will listen. ssh-add asks for passphrases on the terminal.
  static Result<KeyAgent> start(const std::string& socket, const std::vector<std::string>& keys);

 private:
  KeyAgent(pid_t pid, Fd alive) : pid_(pid), alive_(std::move(alive)) {}

  pid_t pid_;
  Fd alive_;
};

}  // namespace panal::cli
