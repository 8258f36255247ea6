#include "sim/transports.h"

#include "sim/control.h"
#include "swarm/control/swarm_settings.h"

namespace panal::sim {

static constexpr Duration kMaxSwitchInterval = 25s;
static constexpr Duration kSwitchTimeout = 30s;

void TransportSwitcher::begin() {
  if (!world_.shape.switches_transport) return;
  world_.loop.call_after(random_.between(Duration(10ms), kMaxSwitchInterval), [this] {
    if (is_stopped_) return;
    if (SimNode* leader = world_.leader()) {
      const bool is_plain = leader->manager()->store().cluster.transport.target() == TransportKind::kPlain;
      request(*leader, is_plain ? TransportKind::kWireGuard : TransportKind::kPlain);
    }
    begin();
  });
}

static Task<void> propose_switch(ManagerPtr manager, Command command) {
  (void)co_await manager->propose(
      std::move(command));  // Faults may defeat it, and the checks do not rely on it.
}

void TransportSwitcher::request(SimNode& node, TransportKind target) {
  const control::Context context = control_context(node);
  if (context.store.cluster.meta.version == 0) return;
  world_.note("a user switches the transport to " + std::string(name_of(target)));
  control::SwarmUpdate update = control::unchanged_swarm(context.store);
  update.transport = target;
  if (auto command = if_valid(control::update_swarm(context, std::move(update))))
    node.process->scope.spawn(propose_switch(node.manager(), std::move(*command)));
}

std::string TransportSwitcher::switch_to_plain(const Store& store) {
  const auto is_plain = [&] {
    const TransportSettings& settings = store.cluster.transport;
    if (SimNode* leader = world_.leader(); leader && settings.phase == TransportPhase::kWireGuard)
      request(*leader, TransportKind::kPlain);
    return !settings.has_tunnel() && find_problem(store).empty();
  };
  if (world_.run_until(is_plain, kSwitchTimeout)) return "";
  return "the switch to plain has not finished: " + store.cluster.transport.failure + find_problem(store);
}

void TransportSwitcher::check_node(const SimNode& node) {
  const ManagerPtr manager = node.manager();
  if (!manager || !manager->is_leader()) return;
  const Store& store = manager->store();
  const TransportSettings& settings = store.cluster.transport;
  if (settings.phase != TransportPhase::kWireGuard || settings.generation <= checked_generation_) return;
  checked_generation_ = settings.generation;

  for (const auto& other : world_.nodes) {
    const Node* object = store.node(other->node_id());
    const std::optional<Assignments>& tables = other->machine->tables;
    if (object && object->state == NodeState::kReady && tables && !tables->transport.uses_tunnel())
      world_.violate("the switch has completed, but " + object->description.hostname +
                     " still sends plain traffic");
  }
}

std::string TransportSwitcher::find_problem(const Store& store) const {
  const TransportSettings& settings = store.cluster.transport;
  if (settings.is_switching()) return "the transport is in the phase " + std::string(name_of(settings.phase));
  const Node* relay = store.node(settings.relay);
  if (settings.has_tunnel() && (!relay || relay->raft_id == 0)) return "the relay is not a manager";

  for (const auto& node : world_.nodes) {
    const std::string name = "n" + std::to_string(node->index + 1);
    const Node* object = store.node(node->node_id());
    const auto device = world_.network.tunnels.find(node->index);
    const std::string key = device == world_.network.tunnels.end() ? "" : device->second.public_key;
    if (key.empty() == (object && settings.has_tunnel()))
      return name + (key.empty() ? " has no tunnel" : " has a tunnel");
    if (!object) continue;

    if (key != object->transport.public_key) return "the store has another key of " + name;
    if (node->machine->tables && node->machine->tables->transport != settings)
      return "the tables of " + name + " have another transport";
    if (!key.empty() && object->transport.next_public_key.empty() &&
        device->second.peers.size() + 1 < store.nodes.size())
      return name + " lacks a peer";
  }
  return "";
}

}  // namespace panal::sim
