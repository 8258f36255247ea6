// Deploys a project as `panal deploy` does: its home prepares a release, this client turns the swarm services
// into steps, and the leader carries out both.
#pragma once
#include "cli/compose/swarm/options.h"
#include "cli/compose/swarm/plan.h"
#include "cli/deploy/home_session.h"

namespace panal::deploy {

// What the leader adds for a project of a followed repository.
struct FollowOptions {
  std::string default_node;   // the ID of the home, if the project has none yet
  bool asks_before_takeover;  // of a stack or of containers with the project's name
  std::function<bool(const std::string& path)> is_changed_file;  // since the last success
  std::vector<std::string> removed_files;                        // the earlier inputs that the commit lacks
  std::function<Result<>(const std::string& deployment_id)> before_sending;
};

// What a deployment has found out, as far as it has come.
struct ProjectReport {
  std::string node;  // the name of the home
  project::Preparation preparation;
  std::vector<project::Consequence> questions;  // of a dry run
  compose::Plan plan;                           // of the swarm's part, in a dry run
  bool adopts = false, is_unchanged = false;
  std::string deployment;  // its ID, once the swarm has accepted it
};

struct ProjectOptions {
  compose::LoadOptions load = {};
  std::string node = {};  // --node
  bool has_no_home = false, is_dry_run = false, pulls = false, accepts_all = false;
  compose::Variables set_variables = {};
  std::vector<std::string> removed_variables = {};
  Ask ask = ask_at_terminal;
  Checkout* checkout = nullptr;  // set if the project's directory is in one
  std::optional<FollowOptions> followed = {};
  std::optional<ProjectEdit> edit = {};  // The home applies it to its directory, so no local file is read.
  ProjectReport* report = nullptr;
  bool abandons_data = false;                  // --abandon-data
  std::string home = {};                       // the HOME of the person who deploys; empty if unknown
  std::string directory = {};                  // --directory
  std::vector<std::string> accepted = {};      // the statements that a person has agreed to already
  bool skips_checkpoint = false;               // --no-checkpoint
  std::optional<bool> takes_checkpoints = {};  // --checkpoints
};

// Makes the machine a swarm of one node, if the user agrees.
Result<> offer_private_swarm(const client::Client& client, const ProjectOptions& project);

// Returns the exit code, as compose::deploy_stack() does for an atomic deployment.
Result<int> deploy_project(const compose::Context& ctx, const compose::ProjectLocation& location,
                           const ProjectOptions& project, const compose::DeployOptions& options);

}  // namespace panal::deploy
