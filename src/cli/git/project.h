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

struct KnownNames {
  std::vector<std::string> own = {};    // that the directory has had
  std::vector<std::string> taken = {};  // by other directories of the commit
};
// Names the project after the whole path of its directory, as in hosts-b-proxy, if the last part is taken or
// it has had that name. A name that the user has declared stays.
Result<> choose_name(const std::string& directory, const KnownNames& names, deploy::ProjectOptions& project);

}  // namespace panal::git
