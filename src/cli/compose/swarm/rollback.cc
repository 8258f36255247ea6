#include "cli/compose/swarm/rollback.h"

#include <algorithm>

#include "cli/compose/swarm/leader_progress.h"
#include "cli/compose/swarm/single_writes.h"

namespace panal::compose {

static Result<client::StackApi::Rollback> request_rollback(const client::Client& client,
                                                           const std::string& stack,
                                                           const std::string& revision,
                                                           const DeployOptions& options) {
  Turn turn(client, stack, options);
  // The default target may change during a wait, so a busy stack refuses such a rollback. An undo that is
  // repeated has written its revision, and gives way at once.
  // If this read fails, the request reports the reason.
  const auto deployments = client::StackApi(client, stack).deployments().value_or(std::nullopt);
  if (!revision.empty() || (deployments && std::ranges::any_of(*deployments, is_undo_repeated)))
    TRYV(turn.wait());
  TRYV(check_is_not_cancelled(options));
  TRY(auto rollback, client::StackApi(client, stack)
                         .roll_back({.revision = revision,
                                     .ticket = turn.ticket(),
                                     .is_awaited = options.wait != WaitMode::kNo,
                                     .timeout = options.timeout},
                                    client::StackApi::Mode::kApply));
  if (!rollback.id.empty()) turn.mark_used();
  return rollback;
}

Result<int> roll_back_stack(const client::Client& client, const std::string& stack,
                            const std::string& revision, const DeployOptions& options,
                            const RollbackSink& on_accepted) {
  TRY(const auto rollback, request_rollback(client, stack, revision, options));
  on_accepted(rollback);
  if (rollback.id.empty()) return 0;
  const client::Client reader = with_new_deployment_id(client);
  TRY(const Outcome outcome, follow_rollback(reader, stack, rollback.id,
                                             rollback.services.size() + rollback.at_home.size(), options));
  return outcome.exit_code;
}

}  // namespace panal::compose
