// The tmpfs that keeps the secrets and configs of tasks off the disk. It outlives the daemon, as containers
// do, and may grow to half of the host's memory.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

// Creates `dir` and ensures that it is on a tmpfs. The files of running tasks stay in place.
Result<> mount_secrets_tmpfs(const std::string& dir);

}  // namespace panal
