#include "client/git_sources.h"

namespace panal::client {

Result<GitStatus> GitApi::status(Detail detail) const {
  TRY(const Json json, client_.get(detail == Detail::kFull ? "/panal/git" : "/panal/git?quick=1"));
  return from_json<GitStatus>(json);
}

std::map<std::string, GitProjectStatus> GitApi::projects_by_name() const {
  std::map<std::string, GitProjectStatus> projects;
  // A directory that has never been deployed may bear the name of another one's stack.
  for (GitProjectStatus& project : status().value_or(GitStatus{}).projects)
    if (!project.stack.empty()) projects[project.stack] = project;
  return projects;
}

Result<GitFollowResponse> GitApi::follow(const GitFollowRequest& request) const {
  TRY(const Json json, client_.post("/panal/git/sources", to_json(request)));
  return from_json<GitFollowResponse>(json);
}

Result<> GitApi::send(const std::string& action, const GitTargetRequest& request) const {
  TRYV(client_.post("/panal/git/" + action, to_json(request)));
  return {};
}

}  // namespace panal::client
