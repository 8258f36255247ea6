// Implements `panal deploy URL`.
#pragma once
#include "cli/deploy/deployer.h"

namespace panal::git {

// `flags` and `options` are what the command has read from its flags.
Result<int> deploy_from_git(cli::Session& session, const deploy::ProjectOptions& flags,
                            const compose::DeployOptions& options);

}  // namespace panal::git
