// The revisions and deployments of a stack, which only Panal has.
#pragma once
#include "client/client.h"
#include "model/stack.h"

namespace panal::client {

struct RevisionInfo {
  uint64_t number = 0, restored = 0, service_count = 0;
  WallTime time;
  std::string cause, user, deployment;
  bool has_failed = false;
  std::vector<std::string> changed;  // the names of services
};

struct DeploymentInfo : StackDeployment {
  bool has_displaced = false;  // It has removed the services that had to go first.
  std::string running_job = {};
  std::map<std::string, std::string> progress = {};  // a phrase for each service
};

struct StackHistoryInfo {
  std::vector<RevisionInfo> revisions;  // oldest first
  uint64_t previous = 0;                // the default target of a rollback; 0: there is none
  std::optional<DeploymentInfo> atomic;
};

class StackApi {
 public:
  StackApi(const Client& client, const std::string& stack);

  Result<StackHistoryInfo> history() const;
  // Returns the specs of the revision's services, with the names of their networks.
  Result<JsonArray> specs(const std::string& revision) const;
  // Returns the names of the "Services" and of the "Content" that differ. An older daemon returns none.
  Result<Json> differences(const std::string& from, const std::string& to) const;
  // Returns a result for each step. Fails with kUnknownRoute if the daemon cannot try them.
  Result<JsonArray> preview(const JsonArray& steps) const;

  enum class Mode { kApply, kDryRun };
  struct Rollback {
    uint64_t revision = 0;
    JsonArray services;
    std::vector<std::string> content, warnings;  // the secrets and configs that get an earlier version
  };
  // An empty `revision` selects the previous one.
  Result<Rollback> roll_back(const std::string& revision, Mode mode) const;

  // Returns the last deployments, oldest first, or nullopt if the swarm takes only single writes.
  Result<std::optional<std::vector<DeploymentInfo>>> deployments() const;
  struct Accepted {
    std::string id;
    JsonArray results;  // one for each step
  };
  // Fails with kConflict if another deployment has come first.
  Result<Accepted> deploy(const JsonObject& request, Mode mode) const;
  // An empty `id` selects the active deployment. Returns its ID.
  Result<std::string> cancel(const std::string& id, bool force) const;

  // These two are for a swarm that takes only single writes.
  // Returns whether the swarm will remove the services with the IDs `pruned` if the deployment succeeds.
  Result<bool> begin_atomic(const std::string& id, const std::vector<std::string>& pruned) const;
  Result<> set_atomic_state(const std::string& id, DeploymentState state,
                            const std::string& message = "") const;

 private:
  const Client& client_;
  const std::string path_;
};

}  // namespace panal::client
