// The response of GET /panal/git. It has no secrets.
#pragma once
#include <array>
#include <string>
#include <vector>

#include "model/enum_names.h"

namespace panal {

enum class GitProjectState {
  kUnknown,  // a state of a later release
  kCurrent,
  kPending,
  kDeploying,
  kFailed,
  kWaiting,
  kQuestion,
  kPaused,
  kChanged,
  kGone,
};
inline constexpr auto kGitProjectStateNames =
    std::to_array<std::string_view>({"unknown", "current", "pending", "deploying", "failed", "waiting",
                                     "question", "paused", "changed", "gone"});
inline std::string_view name_of(GitProjectState state) {
  return kGitProjectStateNames[static_cast<size_t>(state)];
}
inline bool from_name(std::string_view name, GitProjectState& state) {
  if (!find_enum(kGitProjectStateNames, name, state)) state = GitProjectState::kUnknown;
  return true;
}

inline std::string short_commit(const std::string& commit) { return commit.substr(0, 7); }

struct GitDeployment {
  std::string id = {}, commit = {};
  std::vector<std::string> files = {};  // the first of those that differ from the last success
};

struct GitProjectStatus {
  std::string name = {};   // the directory's, until the project has been read
  std::string stack = {};  // the one that it has deployed, if that still exists
  std::string source = {}, directory = {};
  std::string commit = {};  // the last one that has changed its inputs
  GitProjectState state = GitProjectState::kUnknown;
  std::string message = {};
  std::vector<std::string> questions = {};
  std::vector<std::string> data_questions = {};  // those of `questions` that abandon data
  std::vector<std::string> output = {};          // of a failed build; only for those who may read its logs
  std::vector<GitDeployment> deployments = {};

  std::string target() const { return source + ":" + directory; }
  bool is_busy() const { return state == GitProjectState::kPending || state == GitProjectState::kDeploying; }
  bool needs_attention() const {
    using enum GitProjectState;
    return state == kFailed || state == kWaiting || state == kQuestion || state == kGone;
  }
};

struct GitSourceStatus {
  std::string id = {}, address = {}, user = {};
  std::string commit = {}, error = {};
  bool is_paused = false;
  std::vector<std::string> excludes = {};
  bool is_polled = false;  // The leader has polled it since the last command that has asked for that.
};

struct GitStatus {
  std::vector<GitSourceStatus> sources = {};
  std::vector<GitProjectStatus> projects = {};
  std::string hold = {};  // why the swarm follows nothing at present
};

template <class A>
void fields(A& a, GitDeployment& deployment) {
  a("ID", deployment.id);
  a("Commit", deployment.commit);
  a("Files", deployment.files);
}
template <class A>
void fields(A& a, GitProjectStatus& project) {
  a("Name", project.name);
  a("Stack", project.stack);
  a("Source", project.source);
  a("Directory", project.directory);
  a("Commit", project.commit);
  a("State", project.state);
  a("Message", project.message);
  a.opt("Questions", project.questions);
  a.opt("DataQuestions", project.data_questions);
  a.opt("Output", project.output);
  a.opt("Deployments", project.deployments);
}
template <class A>
void fields(A& a, GitSourceStatus& source) {
  a("ID", source.id);
  a("Address", source.address);
  a("User", source.user);
  a("Commit", source.commit);
  a("Error", source.error);
  a("Paused", source.is_paused);
  a.opt("Excludes", source.excludes);
  a("Polled", source.is_polled);
}
template <class A>
void fields(A& a, GitStatus& status) {
  a("Sources", status.sources);
  a("Projects", status.projects);
  a("Hold", status.hold);
}

}  // namespace panal
