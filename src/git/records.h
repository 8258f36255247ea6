// What the swarm stores about the sources and projects that it follows, beside the user's settings.
#pragma once
#include "model/container_json.h"
#include "model/git_jobs.h"
#include "model/git_status.h"
#include "store/objects.h"

namespace panal::git {

struct SourceState {
  std::string commit = {};  // The records of its projects reflect this one.
  uint64_t sync_count = 0;  // of the settings, when the last poll began
  std::string error = {};
  WallTime error_since = {};
  std::string setup_commit = {};  // that the last setup has seen, until a poll has found it
};

struct SourceStates {
  static constexpr const char* kObjectId = "git-state";
  std::map<std::string, SourceState> sources;  // by ID
};

// One run of `panal deploy` for a directory.
struct Attempt {
  std::string commit = {};
  uint64_t generation = 0, request_count = 0;  // of the source and the project, at its start
  std::vector<std::string> inputs = {};
  GitTree versions = {};
  GitOutcome outcome = GitOutcome::kOpen;
  std::string message = {};
  std::vector<std::string> questions = {}, output = {};
  std::vector<std::string> data_questions = {};  // those of `questions` that abandon data
  std::string deployment = {};
  bool is_repetition = false;     // A change of the leader has interrupted the one before it.
  std::string first_commit = {};  // Since this one, all attempts have ended with the same message.
  // It has failed and left the stack empty, and no user has dismissed that. The stack's history will expire.
  bool is_unresolved = false;
  WallTime ended = {};
  WallTime revision_time = {};  // of the stack's revision with which it has ended
};

struct Project {
  std::string source = {}, directory = {};
  std::string name = {};        // No other directory may deploy a project of this name.
  std::string owned_name = {};  // This directory has deployed that stack.
  bool is_paused = false;
  std::string gone_commit = {};  // the first one without the directory
  bool may_differ = false;       // from the last attempt, at the source's commit
  uint64_t request_count = 0;    // of the requests to deploy it even without a change
  bool is_retry_due = false;     // The cause for which its last attempt has changed nothing may be gone.
  bool was_interrupted = false;
  bool may_take_over = false;  // A setup has seen this directory, which has not deployed a stack since.
  std::vector<std::string> accepted = {};  // questions, until the inputs change or an attempt has a result
  std::optional<Attempt> last = {};
  GitTree deployed = {};  // the inputs of the last success
  std::vector<GitDeployment> deployments = {};

  std::string id() const;
  bool has_outcome(GitOutcome outcome) const { return last && last->outcome == outcome; }
  std::string display_name() const;
  // Neither the repository nor the swarm has it.
  bool is_void() const { return !gone_commit.empty() && owned_name.empty() && !is_paused; }
};

// A record that cannot be read counts as absent. Its project then asks before it takes its stack over again.
std::vector<Project> read_projects(const ObjectEdit& objects);
std::optional<Project> read_project(const ObjectEdit& objects, const std::string& id);
void write_project(ObjectEdit& objects, const Project& project);
SourceStates read_states(const ObjectEdit& objects);

bool is_followed(const GitSettings& settings, const std::string& url);
// These two leave the stacks as they are. A source that names only this project goes with it.
Result<> remove_source(ObjectEdit& objects, const std::string& id);
Result<> release_project(ObjectEdit& objects, const Project& project);

template <class A>
void fields(A& a, SourceState& state) {
  a("Commit", state.commit);
  a("SyncCount", state.sync_count);
  a.opt("Error", state.error);
  optional_time_field(a, "ErrorSince", state.error_since);
  a.opt("SetupCommit", state.setup_commit);
}
template <class A>
void fields(A& a, SourceStates& states) {
  a("Sources", states.sources);
}
template <class A>
void fields(A& a, Attempt& attempt) {
  a("Commit", attempt.commit);
  a("Generation", attempt.generation);
  a("RequestCount", attempt.request_count);
  a("Inputs", attempt.inputs);
  a("Versions", attempt.versions);
  a("Outcome", attempt.outcome);
  a.opt("Message", attempt.message);
  a.opt("Questions", attempt.questions);
  a.opt("DataQuestions", attempt.data_questions);
  a.opt("Output", attempt.output);
  a.opt("Deployment", attempt.deployment);
  a.opt("Repetition", attempt.is_repetition);
  a.opt("FirstCommit", attempt.first_commit);
  a.opt("Unresolved", attempt.is_unresolved);
  optional_time_field(a, "Ended", attempt.ended);
  optional_time_field(a, "RevisionTime", attempt.revision_time);
}
template <class A>
void fields(A& a, Project& project) {
  a("Source", project.source);
  a("Directory", project.directory);
  a.opt("Name", project.name);
  a.opt("OwnedName", project.owned_name);
  a.opt("Paused", project.is_paused);
  a.opt("GoneCommit", project.gone_commit);
  a.opt("MayDiffer", project.may_differ);
  a.opt("RequestCount", project.request_count);
  a.opt("RetryDue", project.is_retry_due);
  a.opt("Interrupted", project.was_interrupted);
  a.opt("MayTakeOver", project.may_take_over);
  a.opt("Accepted", project.accepted);
  a.opt("Last", project.last);
  a.opt("Deployed", project.deployed);
  a.opt("Deployments", project.deployments);
}

}  // namespace panal::git
