// Decides which projects to deploy, and records what became of them. docs/internals/git.md has the design.
// This code does no I/O.
#pragma once
#include "git/host.h"
#include "git/records.h"

namespace panal::git {

// A repository must not make the leader send its credentials elsewhere, so only an admin's has submodules.
GitRepository repository_of(const GitSource& source);

struct Poll {
  GitRepository repository;
  uint64_t sync_count = 0;  // of the settings, at its start
  CheckoutPtr checkout;     // null if it has not needed one
  std::string error;
  bool is_lasting = false;  // Otherwise, the error is recorded only if a person has asked for the poll.
};
bool is_new_commit(const ObjectEdit& objects, const GitRepository& repository, const std::string& commit);
// Adds the new directories of each source, and marks those that have changed or are gone.
Result<> record_poll(ObjectEdit& objects, const Poll& poll, WallTime now);

// Records the verdicts of deployments, and forgets removed stacks. It skips the projects in `running`, and
// returns whether one has succeeded.
bool settle_projects(ObjectEdit& objects, const Stacks& stacks, const std::set<std::string>& running,
                     WallTime now);
// Makes the projects that wait for something try again: all of them, or the one with this ID.
void retry_waiting_projects(ObjectEdit& objects, const std::string& id = "");

bool may_start(const Project& project, const GitSource& source);
// Whether it needs an attempt even if its inputs are unchanged.
bool is_requested(const Project& project, const GitSource& source);
bool has_changed_inputs(const Project& project, const GitTree& tree);
bool is_changed_by_hand(const Project& project, const Stacks& stacks);

// A project and its source when an attempt began.
struct Run {
  Project project;
  GitSource source;
  CheckoutPtr checkout;
};
GitDeployRequest make_deploy_request(const ObjectEdit& objects, const Run& run);
// Whether a run that has announced no deployment has become pointless. `inputs` are those that it has named,
// and `checkout` is the source's newest one, or null.
bool is_obsolete(const ObjectEdit& objects, const Run& run, const std::vector<std::string>& inputs,
                 const Checkout* checkout);
// Each of these fails if the settings or another attempt have overtaken the run.
Result<> record_unchanged(ObjectEdit& objects, const Run& run);
Result<> record_announcement(ObjectEdit& objects, const Run& run, const GitAnnouncement& announcement);
// `deployment` is the ID that the run has announced, if any.
Result<> record_response(ObjectEdit& objects, const Stacks& stacks, const Run& run,
                         const std::string& deployment, const GitDeployResponse& response, WallTime now);

// Whether the deployment has not ended, or may still begin.
bool is_in_progress(const Stacks& stacks, const std::string& stack, const std::string& deployment);

}  // namespace panal::git
