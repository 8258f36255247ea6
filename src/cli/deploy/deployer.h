// Deploys a project as `panal deploy` does: its home prepares a release, this client turns the swarm services
// into steps, and the leader carries out both.
#pragma once
#include "cli/compose/swarm/options.h"

namespace panal::deploy {

struct ProjectOptions {
  compose::LoadOptions load = {};
  std::string node = {};  // --node
  bool has_no_home = false, is_dry_run = false, pulls = false, accepts_all = false;
  compose::Variables set_variables = {};
  std::vector<std::string> removed_variables = {};
};

// Returns the exit code, as compose::deploy_stack() does for an atomic deployment.
Result<int> deploy_project(const compose::Context& ctx, const compose::ProjectLocation& location,
                           const ProjectOptions& project, const compose::DeployOptions& options);

}  // namespace panal::deploy
