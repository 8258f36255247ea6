// Connects the Compose code to the CLI's session: `panal compose`, `panal stack deploy` and `panal stack
// config`. It resolves image digests and adds registry credentials to the service specs that they send.
#pragma once
#include "cli/command/session.h"
#include "cli/compose/operations/stack_deploy.h"

namespace panal::cli {

// `args` are the arguments after "compose".
int run_compose(Client& engine, const Config& config, const std::vector<std::string>& args,
                const compose::ParentCli& parent_cli);
Result<int> deploy_stack(Session& session);
// Deploys a loaded project, using the `stack deploy` flags in the session.
Result<int> deploy_project(Session& session, const compose::Project& project,
                           const compose::DeployOptions& options);
// Like deploy_project(), but only read requests reach the daemon. `on_mutation` handles all others.
Result<int> dry_run_project(Session& session, const compose::Project& project, compose::DeployOptions options,
                            const compose::Api::CallFn& on_mutation);
Result<int> show_stack_config(Session& session);

}  // namespace panal::cli
