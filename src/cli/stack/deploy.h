// Commands whose words are a compose project's: `compose`, `stack deploy`, `stack config`.
#pragma once
#include "cli/command/session.h"
#include "cli/compose/operations/stack_deploy.h"

namespace panal::cli {

/// The words behind "compose".
int run_compose(Client& engine, const Config& config, const std::vector<std::string>& args,
                const compose::ParentCli& parent_cli);
Result<int> deploy_stack(Session& session);
/// A project that has been read, by the flags of `stack deploy` in the session.
Result<int> deploy_project(Session& session, const compose::Project& project,
                           const compose::DeployOptions& options);
/// The same as a rehearsal: `change` answers what would change something, the engine the rest.
Result<int> dry_run_project(Session& session, const compose::Project& project, compose::DeployOptions options,
                            const compose::Api::CallFn& on_mutation);
Result<int> show_stack_config(Session& session);

}  // namespace panal::cli
