// Confines the client that reads a repository's Compose files.
#pragma once
#include "base/result.h"

namespace panal::git {

constexpr const char* kSandboxSocket = "/api.sock";

// Afterwards, the calling thread and its children see only the checkout, at `target`, and the socket. They
// have no network, no environment and no privileges. `mount_point` is an empty directory.
Result<> enter_sandbox(const std::string& mount_point, const std::string& checkout, const std::string& target,
                       const std::string& socket);

}  // namespace panal::git
