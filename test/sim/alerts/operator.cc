#include "sim/alerts/operator.h"

#include "sim/alerts/alert_daemon.h"
#include "sim/control.h"
#include "swarm/control/nodes.h"
#include "swarm/control/services.h"

namespace panal::sim {

static constexpr Duration kOperatorPollInterval = 500ms;
static constexpr Duration kOperatorRequestTimeout = 1min;
// A crash loop may be backing off.
static constexpr Duration kOperatorWaitTimeout = 6min;
static constexpr Duration kDaemonExitTime = 400ms;

ServiceSpec simple_service(std::string name, std::string image) {
  ServiceSpec spec;
  spec.name = std::move(name);
  spec.task.container.image = std::move(image);
  return spec;
}

PortConfig mesh_port_to(uint32_t target) {
  PortConfig port;
  port.target = target;
  return port;
}

// ---- Requests

static Task<void> keep_call_result(Task<Result<>> call, std::shared_ptr<std::optional<Result<>>> result) {
  *result = co_await std::move(call);
}

void Operator::call_leader(const LeaderCall& call) {
  const auto has_succeeded = [&]() -> std::string {
    SimNode* leader = world.leader();
    if (!leader) return "no leader takes a request";
    const auto result = std::make_shared<std::optional<Result<>>>();
    leader->process->scope.spawn(keep_call_result(call(*leader), result));
    if (!world.run_until([&] { return result->has_value(); }, kOperatorRequestTimeout))
      return "a request does not end";
    return **result ? "" : "a request has failed: " + (*result)->error().message;
  };
  wait_for(has_succeeded, kOperatorRequestTimeout);
}

static Task<Result<>> propose_if_valid(ManagerPtr manager, Result<Command> command) {
  if (!command) co_return fail(command.error());
  co_return co_await manager->propose(std::move(*command));
}

void Operator::submit(const Request& request) {
  call_leader(
      [&](SimNode& leader) { return propose_if_valid(leader.manager(), request(control_context(leader))); });
}

void Operator::create_service(const ServiceSpec& spec) {
  submit([&](const control::Context& context) -> Result<Command> {
    ServiceSpec normalized = spec;
    control::normalize_service_spec(context, normalized);
    TRY(const Service service, control::new_service(context, std::move(normalized)));
    return control::create_service(context, service);
  });
}

void Operator::update_service(const std::string& name, const std::function<void(ServiceSpec&)>& change) {
  submit([&](const control::Context& context) -> Result<Command> {
    for (const auto& [id, service] : context.store.services) {
      if (service.spec.name != name) continue;
      control::ServiceUpdate update{.version = service.meta.version, .spec = service.spec};
      change(*update.spec);
      control::normalize_service_spec(context, *update.spec);
      return control::update_service(context, id, update);
    }
    return fail(Code::kNotFound, "no such service: " + name);
  });
}

void Operator::remove_service(const std::string& name) {
  submit([&](const control::Context& context) { return control::remove_service(context, name); });
}

void Operator::update_node(const SimNode& node, const std::function<void(NodeSpec&)>& change) {
  submit([&](const control::Context& context) -> Result<Command> {
    const Node* stored = context.store.node(node.node_id());
    if (!stored) return fail(Code::kNotFound, "no such node: " + node.node_id());
    NodeSpec spec = stored->spec;
    change(spec);
    return control::update_node(context, stored->meta.id, stored->meta.version, spec);
  });
}

void Operator::restart_daemon(SimNode& node, Duration downtime) {
  if (!node.process || !world.violation().empty()) return;
  world.stop(node.index);
  world.run_for(kDaemonExitTime + downtime);
  world.restart(node.index);
}

// ---- Waits

void Operator::wait_for(const Condition& condition, Duration limit) {
  const MonoTime deadline = world.timeline.now + limit;
  while (world.violation().empty()) {
    const std::string missing = condition();
    if (missing.empty()) return;
    if (world.timeline.now >= deadline) return world.violate(missing);
    world.run_for(kOperatorPollInterval);
  }
}

void Operator::wait_for_convergence() { wait_for(has_converged_, kOperatorWaitTimeout); }

void Operator::wait_until_down(const SimNode& node) {
  const auto is_down = [&]() -> std::string {
    const Node* stored = store.node(node.node_id());
    return stored && stored->state == NodeState::kDown ? "" : "node " + node.node_id() + " is not down";
  };
  wait_for(is_down, kOperatorWaitTimeout);
}

void Operator::wait_for_silence() {
  const MonoTime start = world.timeline.now;
  const auto is_silent = [&]() -> std::string {
    const SimNode* leader = world.leader();
    if (!leader || leader->process->alerts->listed_at() <= start) return "no leader lists the problems";
    if (const auto& problems = leader->process->alerts->problems(); !problems.empty())
      return "nothing is wrong, but a problem stays: " + problems.front().message;
    const auto state = read_stored<AlertState>(store.object_table());
    if (!state) return state.error().message;
    if (!state->incidents.empty()) return "an incident is not resolved: " + state->incidents.front().title;
    for (const auto& [id, outbox] : state->outboxes)
      if (!outbox.messages.empty()) return "a message is not delivered: " + outbox.messages.front().title;
    return "";
  };
  wait_for(is_silent, kOperatorWaitTimeout);
}

}  // namespace panal::sim
