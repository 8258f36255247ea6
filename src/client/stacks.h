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
  bool has_returned_data = false;  // Its undo has put a checkpoint in place.
  bool has_displaced = false;      // It has removed the services that had to go first.
  std::string running_job = {};
  std::map<std::string, std::string> progress = {};  // a phrase for each service
  std::vector<std::string> pending = {};  // the services that need more than the rest of their monitor period
  std::string version = {};
  uint64_t write_count = 0;  // of services, which only the client that has sent them knows
};

struct QueuePlace {
  std::string id;
  uint64_t ahead = 0;       // the number of deployments that come first
  std::string predecessor;  // the ID of the last deployment, once none is ahead
  std::string first_user;   // This and the time are those of the first one ahead.
  WallTime first_since;
  bool may_cancel = false;  // This user may cancel that one.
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
  // Returns what the revision's services depend on, by name.
  Result<std::map<std::string, std::vector<StepDependency>>> dependencies(const std::string& revision) const;
  // Returns the names of the "Services" and of the "Content" that differ.
  Result<Json> differences(const std::string& from, const std::string& to) const;
  // Returns a result for each step. Fails with kUnknownRoute if the daemon cannot try them.
  Result<JsonArray> preview(const JsonArray& steps) const;

  enum class Mode { kApply, kDryRun };
  struct Rollback {
    uint64_t revision = 0;
    JsonArray services;
    std::vector<std::string> content, warnings;  // the secrets and configs that get an earlier version
    std::string id;     // of the deployment that carries it out; empty if none has begun
    JsonArray at_home;  // the services whose containers change
  };
  struct RollbackRequest {
    std::string revision = {};  // empty: the previous release
    std::string ticket = {};
    bool is_awaited = false;
    std::chrono::seconds timeout = {};
  };
  Result<Rollback> roll_back(const RollbackRequest& request, Mode mode) const;

  // Returns nullopt if the swarm has no queue, as with Docker.
  Result<std::optional<QueuePlace>> join_queue() const;
  // Waits a moment unless the place has the turn. Fails with kNotFound once it is lost.
  Result<QueuePlace> find_place(const std::string& id) const;
  Result<> leave_queue(const std::string& id) const;

  // Waits a moment while the deployment has the version `after`.
  Result<DeploymentInfo> deployment(const std::string& id, const std::string& after) const;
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
  // An empty `id` selects the last deployment.
  Result<> acknowledge(const std::string& id, Acknowledgment acknowledgment) const;

  // These two are for a stack that is sent in parts.
  // The swarm removes the services with the IDs `pruned` if the deployment succeeds.
  Result<> begin_atomic(const std::string& id, const std::vector<std::string>& pruned) const;
  Result<> set_atomic_state(const std::string& id, DeploymentState state,
                            const std::string& message = "") const;

 private:
  const Client& client_;
  const std::string path_;
};

}  // namespace panal::client
