// What the daemon asks of the hidden command `panal __git`, and the responses. Both are of the same release.
#pragma once
#include "model/enum_names.h"
#include "model/git_tree.h"

namespace panal {

struct GitFetchRequest {
  GitRepository repository = {};
  GitLogin login = {};
  bool is_setup = false;         // It creates a missing deploy key, and trusts a host that is not known yet.
  std::string private_dir = {};  // for the files of the login; empty: Git uses the user's own settings
  std::string directory = {};    // for the checkout; empty: only the ref is looked up
};

struct GitFetchResponse {
  std::string error = {};
  GitLogin login = {};  // set for a setup, also if it fails
  std::string commit = {};
  int64_t time = 0;  // of the commit, in Unix seconds
  GitTree tree = {};
};

// Another source deploys a project from a directory with the same path, as after the renaming of a
// repository.
struct GitHandover {
  std::string name = {}, question = {};
  bool is_deployed = false;
};

struct GitDeployRequest {
  GitRepository repository = {};
  std::string root = {}, commit = {};  // of the checkout
  int64_t time = 0;
  std::string directory = {};  // of the project, below the root
  GitDeployOptions options = {};
  std::string owned_name = {};                // the project that this directory has deployed before
  std::vector<std::string> gone_names = {};   // the running projects that it may be a moved copy of
  std::string claimed_name = {};              // the name that it has had so far, deployed or not
  std::vector<std::string> taken_names = {};  // by the other directories of the commit
  std::vector<GitHandover> handovers = {};
  bool may_take_over = false;  // The setup has asked for the takeover of what runs.
  // The inputs of its last success that are the same in this commit. One may stand for a directory.
  std::vector<std::string> unchanged_files = {};
  std::vector<std::string> changed_files = {};  // the other inputs of its last success
  std::vector<std::string> removed_files = {};  // the inputs of its last success or attempt that are gone
  std::vector<std::string> accepted = {};       // questions
  std::string private_dir = {};                 // It has the socket.
};

// The client sends one with the name before it prepares the project, and a complete one before it sends the
// deployment. It stops if the response is an error.
struct GitAnnouncement {
  std::string name = {}, deployment = {};
  std::vector<std::string> inputs = {};
};
constexpr const char* kGitAnnouncementPath = "/panal/git/announce";

enum class GitOutcome {
  kOpen,  // The leader has not judged its deployment yet.
  kSucceeded,
  kFailed,
  kSuperseded,  // Another request has changed the project before the verdict.
  // These three have changed nothing.
  kRefused,
  kWaiting,  // It lacks something that may appear, such as an image.
  kQuestion,
};
inline constexpr auto kGitOutcomeNames = std::to_array<std::string_view>(
    {"open", "succeeded", "failed", "superseded", "refused", "waiting", "question"});
inline std::string_view name_of(GitOutcome outcome) { return kGitOutcomeNames[static_cast<size_t>(outcome)]; }
inline bool from_name(std::string_view name, GitOutcome& out) {
  return find_enum(kGitOutcomeNames, name, out);
}

struct GitDeployResponse {
  GitOutcome outcome = GitOutcome::kRefused;
  std::string error = {};
  std::vector<std::string> questions = {}, inputs = {};
  std::vector<std::string> output = {};  // the last lines of a failed build or pull, which the daemon adds
  std::vector<std::string> warnings = {};
  std::vector<std::string> data_questions = {};  // those of `questions` that abandon data
};

template <class A>
void fields(A& a, GitFetchRequest& request) {
  a("Repository", request.repository);
  a("Login", request.login);
  a("Setup", request.is_setup);
  a("PrivateDir", request.private_dir);
  a("Directory", request.directory);
}
template <class A>
void fields(A& a, GitFetchResponse& response) {
  a("Error", response.error);
  a("Login", response.login);
  a("Commit", response.commit);
  a("Time", response.time);
  a("Tree", response.tree);
}
template <class A>
void fields(A& a, GitHandover& handover) {
  a("Name", handover.name);
  a("Question", handover.question);
  a("Deployed", handover.is_deployed);
}
template <class A>
void fields(A& a, GitDeployRequest& request) {
  a("Repository", request.repository);
  a("Root", request.root);
  a("Commit", request.commit);
  a("Time", request.time);
  a("Directory", request.directory);
  a("Options", request.options);
  a("OwnedName", request.owned_name);
  a("UnchangedFiles", request.unchanged_files);
  a("ChangedFiles", request.changed_files);
  a("GoneNames", request.gone_names);
  a("ClaimedName", request.claimed_name);
  a("TakenNames", request.taken_names);
  a("Handovers", request.handovers);
  a("MayTakeOver", request.may_take_over);
  a("RemovedFiles", request.removed_files);
  a("Accepted", request.accepted);
  a("PrivateDir", request.private_dir);
}
template <class A>
void fields(A& a, GitAnnouncement& announcement) {
  a("Name", announcement.name);
  a("Deployment", announcement.deployment);
  a("Inputs", announcement.inputs);
}
template <class A>
void fields(A& a, GitDeployResponse& response) {
  a("Outcome", response.outcome);
  a("Error", response.error);
  a("Questions", response.questions);
  a("DataQuestions", response.data_questions);
  a("Inputs", response.inputs);
  a("Warnings", response.warnings);
}

}  // namespace panal
