#include "api/stacks/turn.h"

#include <fmt/core.h>

#include "access/deployment_policy.h"
#include "recovery/backups.h"
#include "recovery/project/commands.h"
#include "store/rules.h"

namespace panal::stacks {

static constexpr uint64_t kMaxTimeoutSeconds = 365 * 24 * 3600;

Result<> check_stack_name(const std::string& stack) {
  if (is_valid_dns_component(stack + "_a")) return {};
  return fail(Code::kInvalid, "invalid stack name: \"" + stack.substr(0, 64) + "\"");
}

Result<> check_deployment_timeout(uint64_t seconds) {
  if (seconds <= kMaxTimeoutSeconds) return {};
  return fail(Code::kInvalid, fmt::format("the timeout must be 0 to {} seconds", kMaxTimeoutSeconds));
}

const StackDeployment* find_stored_deployment(const Store& store, const std::string& stack,
                                              const std::string& id) {
  const auto history = store.stacks.find(stack);
  return history == store.stacks.end() ? nullptr : history->second.find_deployment(id);
}

static std::unexpected<Error> fail_as_overtaken(const std::string& stack) {
  return fail(Code::kConflict, "another deployment of stack " + stack + " has come first");
}

// Later deployments may have run since a place was lost, and an older one must not follow them.
static Result<> check_ticket(const SwarmWriter& writer, const std::string& stack, const std::string& ticket) {
  TRYV(check_swarm_id(ticket));
  if (const auto history = writer.store().stacks.find(stack); history != writer.store().stacks.end())
    for (const QueuedDeployment& place : history->second.queue)
      if (place.id == ticket) return access::check_deployment_control(writer.rights(), place.user);
  return fail(Code::kConflict, "the deployment has lost its place in the queue of stack " + stack);
}

Task<Result<DeploymentStart>> check_turn(const SwarmWriter& writer, std::string stack, std::string ticket,
                                         std::optional<std::string> after) {
  const Store& store = writer.store();
  if (ticket.empty()) {
    // Without a place in the queue, a request lets those that have one begin first.
    const auto is_queue_passed = [&] {
      return find_active_deployment(store, stack) || check_stack_is_idle(store, stack);
    };
    co_await writer.manager().changed().wait_until(writer.deps().loop, is_queue_passed, kMaxResponseDelay);
  } else {
    CO_TRYV(check_ticket(writer, stack, ticket));
  }
  CO_TRYV(check_stack_is_idle(writer.store(), stack, ticket));
  CO_TRYV(project_restore::check_may_deploy(writer.deps().backups->context().objects.table(), stack));
  const auto history = store.stacks.find(stack);
  const std::string last = history == store.stacks.end() ? "" : history->second.last_deployment_id();
  if (after.value_or(last) != last) co_return fail_as_overtaken(stack);
  co_return DeploymentStart{.id = ticket.empty() ? writer.deps().entropy.swarm_id() : ticket,
                            .predecessor = last};
}

Task<Result<>> claim_turn(SwarmWriter& writer, std::string stack, DeploymentStart start) {
  writer.set_deployment(start.id);
  CO_TRYV(co_await writer.propose(
      [&](const Context& context) -> Result<Command> { return begin_deployment(context, stack, start); }));
  if (!check_is_sending(writer.store(), stack, start.id)) co_return fail_as_overtaken(stack);
  co_return Result<>{};
}

Task<void> abandon_turn(SwarmWriter& writer, std::string stack, DeploymentStart start, std::string reason) {
  const StackDeployment* active = find_active_deployment(writer.store(), stack);
  if (!active || active->id != start.id) co_return;
  // If this fails too, the leader gives up on the deployment by itself.
  (void)co_await writer.manager().propose(
      fail_deployment(writer.context(), stack, *active, {std::move(reason)}));
}

}  // namespace panal::stacks
