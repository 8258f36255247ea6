// The revisions and atomic deployments of a stack, which only Panal has.
#pragma once
#include "client/client.h"
#include "model/stack.h"

namespace panal::client {

struct RevisionInfo {
  uint64_t number = 0, restored = 0, service_count = 0;
  WallTime time;
  std::string cause, user;
  bool has_failed = false;
  std::vector<std::string> changed;  // the names of services
};

struct StackHistoryInfo {
  std::vector<RevisionInfo> revisions;  // oldest first
  uint64_t previous = 0;                // the default target of a rollback; 0: there is none
  std::optional<AtomicDeployment> atomic;
};

class StackApi {
 public:
  StackApi(const Client& client, const std::string& stack);

  Result<StackHistoryInfo> history() const;
  // Returns the specs of the revision's services, with the names of their networks.
  Result<JsonArray> specs(const std::string& revision) const;
  // Returns a result for each step. Fails with kUnknownRoute if the daemon cannot try them.
  Result<JsonArray> preview(const JsonArray& steps) const;

  enum class Mode { kApply, kDryRun };
  struct Rollback {
    uint64_t revision = 0;
    JsonArray services;
  };
  // An empty `revision` selects the previous one.
  Result<Rollback> roll_back(const std::string& revision, Mode mode) const;
  // Returns whether the swarm will remove the services with the IDs `pruned` if the deployment succeeds.
  Result<bool> begin_atomic(const std::string& id, const std::vector<std::string>& pruned) const;
  Result<> set_atomic_state(const std::string& id, AtomicState state, const std::string& message = "") const;

 private:
  const Client& client_;
  const std::string path_;
};

}  // namespace panal::client
