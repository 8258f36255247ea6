#include "api/stacks/failure_recorder.h"

#include "access/user_spec.h"
#include "api/access/user_directory.h"
#include "api/cluster/service_logs.h"
#include "monitor/audit_log.h"
#include "swarm/stacks/deployment.h"

namespace panal::stacks {

DeploymentFailureRecorder::DeploymentFailureRecorder(ApiDeps& deps)
    : deps_(deps),
      subscription_(deps.swarm.hooks().command_committed.subscribe(
          std::bind_front(&DeploymentFailureRecorder::on_command, this))) {}

void DeploymentFailureRecorder::on_command(const Store& store, const Command* command) {
  // The store rejects a command with another base index.
  if (!command || !command->transition || command->base_index.value_or(store.index) != store.index) return;
  const DeploymentTransition& transition = *command->transition;
  const StackDeployment* deployment = find_active_deployment(store, transition.stack);
  const ManagerPtr manager = deps_.swarm.manager();
  if (!deployment || deployment->id != transition.id || !manager || !manager->is_leader()) return;

  // The writes of the undo have this state too.
  const bool is_new_failure =
      transition.state == DeploymentState::kFailed && deployment->state < transition.state;
  if (is_new_failure && !transition.failure.task_id.empty())
    scope_.spawn(store_output(
        manager,
        move_deployment(control_context(deps_, *manager), transition.stack, *deployment, transition.state),
        transition.failure));
  const bool is_rolled_back = transition.state == DeploymentState::kRolledBack;
  if ((is_rolled_back || transition.state == DeploymentState::kRollbackFailed) && deps_.users->has_users())
    deps_.audit->record({.user = deployment->user.empty() ? access::kSocketUser : deployment->user,
                         .action = "stack rollback (automatic)",
                         .object = transition.stack,
                         .result = is_rolled_back ? "ok" : "failed"});
}

Task<void> DeploymentFailureRecorder::store_output(ManagerPtr manager, Command command,
                                                   DeploymentFailure failure) {
  co_await deps_.loop.yield();  // The store is applying the failure.
  failure.output = co_await read_task_log_tail(deps_, *manager, failure.task_id);
  command.transition->failure = std::move(failure);
  (void)co_await manager->propose(std::move(command));  // The rollback goes ahead without it.
}

}  // namespace panal::stacks
