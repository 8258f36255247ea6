// Turns a directory of a checkout into the arguments of the deployer.
#pragma once
#include "cli/deploy/deployer.h"
#include "model/git_source.h"

namespace panal::git {

// The project's variables are only those of the options, wherever the command runs.
deploy::ProjectOptions make_project_options(deploy::Checkout& checkout, const std::string& directory,
                                            const GitDeployOptions& options);
// A named env file may exist only at the home.
Result<compose::ProjectLocation> locate_in_checkout(const deploy::ProjectOptions& project);

}  // namespace panal::git
