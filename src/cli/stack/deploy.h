// Commands whose words are a compose project's: `compose`, `stack deploy`, `stack config`.
#pragma once
#include "cli/command/session.h"
#include "cli/compose/operations/stack_deploy.h"

namespace panal::cli {

/// The words behind "compose".
int run_compose(Engine& engine, const Config& config, const std::vector<std::string>& words,
                const compose::Origin& origin);
Result<int> deploy_stack(Session& s);
/// A project that has been read, by the flags of `stack deploy` in the session.
Result<int> deploy_project(Session& s, const compose::Project& project, const compose::StackWish& wish);
/// The same as a rehearsal: `change` answers what would change something, the engine the rest.
Result<int> rehearse_project(Session& s, const compose::Project& project, compose::StackWish wish,
                             const compose::Api::Call& change);
Result<int> show_stack_config(Session& s);

}  // namespace panal::cli
