// Records on the leader what outlasts a failed deployment: the last lines of its task, which the rollback may
// remove, and the rollback's entry in the audit log.
#pragma once
#include "api/cluster/common.h"

namespace panal::stacks {

// Must live until the process exits.
class DeploymentFailureRecorder {
 public:
  explicit DeploymentFailureRecorder(ApiDeps& deps);

 private:
  void on_command(const Store& store, const Command* command);
  Task<void> store_output(ManagerPtr manager, Command command, DeploymentFailure failure);

  ApiDeps& deps_;
  Subscription subscription_;
  Scope scope_;
};

}  // namespace panal::stacks
