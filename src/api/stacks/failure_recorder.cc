#include "api/stacks/failure_recorder.h"

#include "access/user_spec.h"
#include "api/access/audit_log.h"
#include "api/access/user_directory.h"
#include "api/cluster/service_logs.h"
#include "swarm/stacks/deployment.h"

namespace panal {

DeploymentFailureRecorder::DeploymentFailureRecorder(ApiDeps& deps)
    : deps_(deps),
      subscription_(deps.swarm.hooks().command_committed.subscribe(
          std::bind_front(&DeploymentFailureRecorder::on_command, this))) {}

void DeploymentFailureRecorder::on_command(const Store& store, const Command* command) {
  // Only the leader's own commands have a base index, and they fail with any other.
  if (!command || !command->transition || command->base_index != store.index) return;
  const DeploymentTransition& transition = *command->transition;
  const StackDeployment* deployment = control::find_active_deployment(store, transition.stack);
  const ManagerPtr manager = deps_.swarm.manager();
  if (!deployment || !manager || !manager->is_leader()) return;

  if (transition.state == DeploymentState::kFailed && !transition.failure.task_id.empty())
    scope_.spawn(store_output(manager, *command));
  const bool is_rolled_back = transition.state == DeploymentState::kRolledBack;
  if ((is_rolled_back || transition.state == DeploymentState::kRollbackFailed) && deps_.users->has_users())
    deps_.audit->record({.user = deployment->user.empty() ? access::kSocketUser : deployment->user,
                         .action = "stack rollback (automatic)",
                         .object = transition.stack,
                         .result = is_rolled_back ? "ok" : "failed"});
}

Task<void> DeploymentFailureRecorder::store_output(ManagerPtr manager, Command failure) {
  co_await deps_.loop.yield();  // The store is applying the command.
  failure.base_index.reset();
  failure.transition->failure.output =
      co_await read_task_log_tail(deps_, *manager, failure.transition->failure.task_id);
  (void)co_await manager->propose(std::move(failure));  // The rollback goes ahead without it.
}

}  // namespace panal
