#include "client/git_sources.h"

namespace panal::client {

static Result<Json> explain_unknown_git_route(Result<Json> response) {
  if (response || !response.error().is(kUnknownRoute)) return response;
  return fail(Code::kUnsupported, "following a repository needs a daemon of Panal 0.21.0 or later");
}

Result<GitStatus> GitApi::status(Detail detail) const {
  TRY(const Json json,
      explain_unknown_git_route(client_.get(detail == Detail::kFull ? "/panal/git" : "/panal/git?quick=1")));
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
  TRY(const Json json, explain_unknown_git_route(client_.post("/panal/git/sources", to_json(request))));
  return from_json<GitFollowResponse>(json);
}

Result<> GitApi::send(const std::string& action, const GitTargetRequest& request) const {
  TRYV(explain_unknown_git_route(client_.post("/panal/git/" + action, to_json(request))));
  return {};
}

}  // namespace panal::client
