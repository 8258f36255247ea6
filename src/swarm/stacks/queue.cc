#include "swarm/stacks/queue.h"

#include <fmt/core.h>

#include <algorithm>

#include "swarm/stacks/deployment.h"

namespace panal::stacks {

static Command make_queue_change(const Context& context, QueueChange change) {
  Command command;
  command.time = context.now;
  command.queue_change = std::move(change);
  return command;
}

Result<Command> join_queue(const Context& context, const std::string& stack, const std::string& id) {
  if (const auto history = context.store.stacks.find(stack);
      history != context.store.stacks.end() && history->second.queue.size() >= kMaxQueuedDeployments)
    return fail(Code::kUnavailable,
                fmt::format("{} deployments of stack {} are already waiting", kMaxQueuedDeployments, stack));
  return make_queue_change(context, {stack, id});
}

Command leave_queue(const Context& context, const std::string& stack, const std::string& id) {
  return make_queue_change(context, {stack, id, /*is_removal=*/true});
}

Result<QueuePosition> find_queue_position(const Store& store, const std::string& stack,
                                          const std::string& id) {
  const auto found = store.stacks.find(stack);
  if (found == store.stacks.end() || std::ranges::count(found->second.queue, id, &QueuedDeployment::id) == 0)
    return fail(Code::kNotFound, "the deployment has lost its place in the queue of stack " + stack);
  const StackHistory& history = found->second;
  const std::vector<QueuedDeployment>& queue = history.queue;
  const StackDeployment* active = history.active_deployment();
  const auto earlier = std::ranges::find(queue, id, &QueuedDeployment::id) - queue.begin();
  return QueuePosition{.ahead = static_cast<uint64_t>(earlier) + (active ? 1 : 0),
                       .predecessor = history.last_deployment_id(),
                       .first_user = active ? active->user : queue.front().user,
                       .first_since = active ? active->started : queue.front().time};
}

Command expire_turn(const Context& context, const StackHistory& history, WallTime term_start) {
  if (history.queue.empty() || history.active_deployment()) return {};
  const WallTime ended = history.deployments.empty() ? WallTime{} : history.deployments.back().state_changed;
  if (!has_elapsed(context.now, std::max({history.queue.front().time, ended, term_start}), kTurnTimeout))
    return {};
  return leave_queue(context, history.meta.id, history.queue.front().id);
}

}  // namespace panal::stacks
