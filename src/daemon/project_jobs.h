// Serves POST /panal/projects/NAME/ACTION, for callers that have no client of their own, such as a browser.
// It runs the client for each request, in a sandbox and on a socket with the caller's rights.
#pragma once
#include "api/api.h"
#include "model/project_jobs.h"
#include "sys/loop/asio_loop.h"

namespace panal {

// Must live until the process exits.
class ProjectJobs {
 public:
  // `directory` gets a private directory for each job.
  ProjectJobs(AsioLoop& loop, Api& api, std::string client_path, std::string directory);

  void stop() { stop_.cancel(); }

 private:
  struct Progress;
  Task<Result<>> handle(ProjectAction action, Call& call);
  Result<> admit(const ProjectJob& job, const std::string& user) const;
  Task<void> run(ProjectJob job, std::string user, Progress& progress, CancelToken& cancel);

  AsioLoop& loop_;
  Api& api_;
  const std::string client_path_, directory_;
  std::multiset<std::string> running_;  // the user of each job; empty: full access
  CancelToken stop_;
};

}  // namespace panal
