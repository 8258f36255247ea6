#include "swarm/stacks/deployment_runner.h"

#include <algorithm>

#include "swarm/stacks/deployment.h"
#include "swarm/stacks/queue.h"
#include "swarm/stacks/revision_observer.h"
#include "swarm/stacks/turn.h"

namespace panal::stacks {

static constexpr Duration kAwaitedInterval = 250ms;
// A deployment without a waiting client is checked less often.
static constexpr Duration kPeriodicInterval = 1s, kOldRevisionInterval = 1min;

static bool is_urgent(const StackDeployment& deployment) {
  return deployment.is_active() || (deployment.is_open() && deployment.is_awaited());
}

Command DeploymentRunner::observe_stacks(const Context& context, const LeaderFacts& facts, bool is_periodic) {
  const Store& store = context.store;
  Command command;
  command.time = context.now;
  const auto observe = [&](const StackHistory& history) {
    if (auto seen = observe_stack(store, facts, history, context.now))
      command.stack_observations.push_back(std::move(*seen));
  };
  if (is_periodic) {
    const bool is_full = has_elapsed(context.now, last_full_observation_, kOldRevisionInterval);
    if (is_full) last_full_observation_ = context.now;
    for (const auto& [stack, history] : store.stacks)
      if (is_full || history.active_deployment() ||
          !has_elapsed(context.now, history.meta.updated, kRevisionProbation))
        observe(history);
  } else {
    // A deployment must know what has worked right before it, and the next one what it has achieved.
    for (const std::string& stack : store.indexes.watched_stacks.members()) {
      const StackHistory& history = store.stacks.at(stack);
      if (history.deployments.empty() || !is_urgent(history.deployments.back())) continue;
      const StackDeployment& last = history.deployments.back();
      if (last.applied_steps == 0 || last.pending_steps().empty()) observe(history);
    }
  }
  return command;
}

Command DeploymentRunner::next_command(const Context& context, const LeaderFacts& facts) {
  next_check_.reset();
  term_start_ = std::min(term_start_, context.now);  // The clock may have been set back.
  const bool is_periodic = has_elapsed(context.now, last_periodic_check_, kPeriodicInterval);
  if (Command observations = observe_stacks(context, facts, is_periodic); !observations.empty())
    return observations;

  for (const std::string& stack : context.store.indexes.watched_stacks.members()) {
    const StackHistory& history = context.store.stacks.at(stack);
    for (const StackDeployment& deployment : history.deployments) {
      if (!deployment.is_open() || (!is_periodic && !is_urgent(deployment))) continue;
      Turn turn = take_turn({context, facts, history, deployment, authorize_, poll_home_, term_start_});
      if (!turn.command.empty()) return std::move(turn.command);
      if (is_urgent(deployment)) check_at(context.now + kAwaitedInterval);
      if (turn.next_check) check_at(*turn.next_check);
    }
    if (Command expiry = expire_turn(context, history, term_start_); !expiry.empty()) return expiry;
  }
  if (is_periodic) last_periodic_check_ = context.now;
  return {};
}

}  // namespace panal::stacks
