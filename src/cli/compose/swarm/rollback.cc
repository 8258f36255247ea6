#include "cli/compose/swarm/rollback.h"

#include "cli/compose/swarm/leader_progress.h"
#include "cli/compose/swarm/service_wait.h"
#include "cli/compose/swarm/single_writes.h"

namespace panal::compose {

static Result<client::StackApi::Rollback> request_rollback(const client::Client& client,
                                                           const std::string& stack,
                                                           const std::string& revision,
                                                           const DeployOptions& options) {
  Turn turn(client, stack, options);
  if (!revision.empty()) {
    TRYV(turn.wait());
  } else if (options.timeout > 0s) {
    // The default target may change during a wait, so a busy stack refuses such a rollback. The place only
    // shows that the swarm will not ignore the timeout.
    TRYV(turn.join());
    turn.withdraw();
  }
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
  if (!rollback.id.empty()) {
    const client::Client reader = with_new_deployment_id(client);
    TRY(const Outcome outcome, follow_rollback(reader, stack, rollback.id,
                                               rollback.services.size() + rollback.at_home.size(), options));
    return outcome.exit_code;
  }

  if (options.wait == WaitMode::kNo || rollback.services.empty()) return 0;
  std::set<std::string> names;
  for (const Json& service : rollback.services) names.insert(string_at(service, {"Name"}));
  return wait_for_stack(
      client, stack, &names,
      {.rules = cli::WaitRules::kStrict, .goal = cli::WaitGoal::kServing, .expects_rollback = true}, options);
}

}  // namespace panal::compose
