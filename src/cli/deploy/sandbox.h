// Confines a client that the daemon runs on Compose files from a repository or a browser.
#pragma once
#include "cli/compose/operations/context.h"

namespace panal::deploy {

// Afterwards, the calling thread and its children see only the socket in `private_dir`, an empty /tmp, and
// any checkout, at `target`. They have no network, no environment and no privileges. The context uses that
// socket.
Result<compose::Context> enter_sandbox(const std::string& private_dir, const std::string& checkout = "",
                                       const std::string& target = "");

}  // namespace panal::deploy
