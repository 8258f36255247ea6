// Waits until the leader has dealt with the followed projects, and reports what became of them.
#pragma once
#include <set>

#include "cli/command/session.h"
#include "client/git_sources.h"

namespace panal::git {

// The flags that answer questions in place of a person.
struct Consent {
  bool is_yes = false;         // to those that keep all data
  bool abandons_data = false;  // to the others
};

// Prints the projects' questions, and answers those that the flags or the user accept.
class Questioner {
 public:
  Questioner(const client::Client& client, Consent consent) : api_(client), consent_(consent) {}

  // Returns whether it has answered any, which deploys those projects again.
  Result<bool> answer(const std::vector<GitProjectStatus>& projects);
  bool has_declined(const GitProjectStatus& project) const { return declined_.contains(project.target()); }

 private:
  bool is_covered(const GitProjectStatus& project) const;

  const client::GitApi api_;
  const Consent consent_;
  std::set<std::string> shown_;     // the questions of each project, which are put only once
  std::set<std::string> declined_;  // projects
};

struct Awaited {
  std::string source = {};                    // empty: all
  std::optional<std::string> directory = {};  // unset: all of the source
  std::optional<Consent> consent = {};        // unset: it asks no questions
};

// Returns the exit code 1 if a repository or a project needs attention.
Result<int> await_projects(const client::Client& client, const Awaited& awaited);

}  // namespace panal::git
