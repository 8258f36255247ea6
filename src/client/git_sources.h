// The Git repositories that a swarm follows, which only Panal has.
#pragma once
#include "client/client.h"
#include "model/git_source.h"
#include "model/git_status.h"

namespace panal::client {

class GitApi {
 public:
  explicit GitApi(const Client& client) : client_(client) {}

  enum class Detail { kFull, kWithoutContainers };
  Result<GitStatus> status(Detail detail = Detail::kFull) const;
  // Returns none for a daemon that cannot follow a repository, or denies the request.
  std::map<std::string, GitProjectStatus> projects_by_name() const;
  Result<GitFollowResponse> follow(const GitFollowRequest& request) const;
  // `action` is sync, redeploy, pause, resume or remove.
  Result<> send(const std::string& action, const GitTargetRequest& request = {}) const;

 private:
  const Client& client_;
};

}  // namespace panal::client
