// Implements `panal stack deploy` and `panal stack config`, which load Compose files by the rules of
// `docker stack deploy`.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

Result<int> deploy_stack(Session& session);
Result<int> show_stack_config(Session& session);

}  // namespace panal::cli
