// The wait of `stack deploy` and `stack rollback`.
#pragma once
#include <set>

#include "cli/service/progress.h"

namespace panal::cli {

// Returns the highest exit code of the services. If `names` is set, it waits only for those. With
// WaitRules::kDocker, it shows each service in turn, as the Docker CLI does.
Result<int> wait_for_stack(const client::Client& client, const std::string& stack,
                           const ServiceWaitOptions& options, const std::set<std::string>* names = nullptr);

}  // namespace panal::cli
