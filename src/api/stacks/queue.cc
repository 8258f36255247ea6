#include "api/stacks/queue.h"

#include "access/deployment_policy.h"
#include "api/stacks/turn.h"
#include "swarm/stacks/queue.h"

namespace panal::stacks {

static JsonObject position_json(const SwarmWriter& writer, const std::string& stack, const std::string& id,
                                const QueuePosition& position) {
  const StackDeployment* active = find_active_deployment(writer.store(), stack);
  return {{"ID", id},
          {"Ahead", position.ahead},
          {"After", position.predecessor},
          {"FirstUser", position.first_user},
          {"FirstSince", rfc3339(position.first_since)},
          {"MayCancel", active && access::check_deployment_control(writer.rights(), active->user)}};
}

static Task<Result<>> handle_join_queue(ApiDeps& deps, Call& call) {
  call.is_audited = false;
  const std::string stack = call.arg(), id = deps.entropy.swarm_id();
  CO_TRYV(check_stack_name(stack));
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  CO_TRYV(co_await writer.propose(join_queue, stack, id));
  const Result<QueuePosition> position = find_queue_position(writer.store(), stack, id);
  if (!position) co_return fail(Code::kUnavailable, "the queue of stack " + stack + " is full");
  co_return co_await call.reply_json(200, position_json(writer, stack, id, *position));
}

static Task<Result<>> handle_inspect_place(ApiDeps& deps, Call& call) {
  const std::string stack = call.arg(), id = call.arg(1);
  CO_TRY(const SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  const auto is_wait_over = [&] {
    const Result<QueuePosition> position = find_queue_position(writer.store(), stack, id);
    return !position || position->ahead == 0;
  };
  co_await writer.manager().changed().wait_until(deps.loop, is_wait_over, kMaxResponseDelay);
  CO_TRY(const QueuePosition position, find_queue_position(writer.store(), stack, id));
  co_return co_await call.reply_json(200, position_json(writer, stack, id, position));
}

static Task<Result<>> handle_leave_queue(ApiDeps& deps, Call& call) {
  call.is_audited = false;
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  CO_TRYV(co_await writer.propose([&call](const Context& context) -> Result<Command> {
    TRYV(find_queue_position(context.store, call.arg(), call.arg(1)));
    return leave_queue(context, call.arg(), call.arg(1));
  }));
  co_return Result<>{};
}

void add_queue_routes(Api& api) {
  const Permission deploy{Access::kDeploy, Subject::kStack};
  api.route("POST", "/panal/stacks/{}/queue", deploy, handle_join_queue);
  api.route("GET", "/panal/stacks/{}/queue/{}", deploy, handle_inspect_place);
  api.route("DELETE", "/panal/stacks/{}/queue/{}", deploy, handle_leave_queue);
}

}  // namespace panal::stacks
