#include "swarm/transport_switch.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/terminal_text.h"
#include "model/cluster_state.h"
#include "network/tunnel_address.h"

namespace panal {

// A path check may fail for this long, which lets WireGuard try two endpoints and fall back to a relay.
static constexpr Duration kPathCheckTimeout = 15s;
// In addition to the time after which a silent node is marked down and no longer counts.
static constexpr Duration kPhaseTimeoutMargin = 25s;
// Every node receives the keys of all others, and commits one report in each phase.
static constexpr Duration kPhaseTimeoutPerNode = 20ms;

static TransportSettings enter_phase(TransportSettings settings, TransportPhase phase) {
  settings.phase = phase;
  ++settings.generation;
  return settings;
}

Result<TransportSettings> request_transport(const Store& store, TransportKind target) {
  using enum TransportPhase;
  TransportSettings settings = store.cluster.transport;
  if (settings.target() == target) return settings;

  settings.failure.clear();
  // A switch that is reversed before any traffic has entered the tunnel ends at once. If traffic still uses
  // the tunnel, a return to WireGuard skips opening and checking it.
  if (target == TransportKind::kPlain)
    return enter_phase(settings, settings.uses_tunnel() ? kCheckingPlain : kPlain);
  return enter_phase(settings, settings.uses_tunnel() ? kEnteringTunnel : kOpeningTunnel);
}

// ---- Phases

// Whether a switch waits for the node. That includes a manager that is marked down but still responds to
// Raft, because a switch must not cut it off.
static bool takes_part(const Node& node) {
  return node.state == NodeState::kReady ||
         (node.raft_id != 0 && node.reachable && node.spec.role == NodeRole::kManager);
}

// Each phase has a new generation, which a node reports once it has carried that phase out.
static bool has_reported(const Store& store, const Node& node) {
  return node.transport.generation == store.cluster.transport.generation;
}

// Returns a node that `node` should reach but does not, or null.
static const Node* find_unreachable_peer(const Store& store, const Node& node) {
  for (const std::string& id : node.transport.unreachable_nodes)
    if (const Node* peer = store.node(id); peer && takes_part(*peer)) return peer;
  return nullptr;
}

static bool has_completed_phase(const Store& store, const Node& node) {
  // The error says why the node cannot open the tunnel, which does not hinder a switch to plain.
  const bool has_error =
      store.cluster.transport.target() == TransportKind::kWireGuard && !node.transport.error.empty();
  return has_reported(store, node) && !has_error && !find_unreachable_peer(store, node);
}

const Node* find_pending_node(const Store& store) {
  for (const auto& [id, node] : store.nodes)
    if (takes_part(node) && !has_completed_phase(store, node)) return &node;
  return nullptr;
}

Duration transport_phase_timeout(const Store& store) {
  // A silent node is marked down after three missed heartbeats.
  return 3 * Duration(store.cluster.heartbeat_ns) + kPhaseTimeoutMargin +
         kPhaseTimeoutPerNode * static_cast<int64_t>(store.nodes.size());
}

static std::string missing_path_message(const Store& store, const Node& from, const Node& to) {
  if (store.cluster.transport.target() == TransportKind::kWireGuard)
    return fmt::format("{} has no path to {} on {}/udp: open that port on both nodes and on a manager",
                       display_name(from), display_name(to), kTunnelPort);
  return fmt::format(
      "{} has no path to {} at {} on {}/tcp or on the VXLAN port ({}/udp by default): without the tunnel, "
      "all nodes must reach each other on both ports without NAT",
      display_name(from), display_name(to), to.address, kPeerPort, kDataPort);
}

// Returns why the switch cannot go on, or an empty string while it may still succeed.
static std::string find_failure(const Store& store, const Node& pending, Duration phase_age) {
  const bool is_overdue = phase_age >= transport_phase_timeout(store);
  for (const auto& [id, node] : store.nodes) {
    if (!takes_part(node) || !has_reported(store, node)) continue;
    if (store.cluster.transport.target() == TransportKind::kWireGuard && !node.transport.error.empty())
      return display_name(node) + " cannot use WireGuard: " + node.transport.error;

    // A peer that has not reported may have just been turned off, and then stops counting soon.
    const Node* peer = find_unreachable_peer(store, node);
    if (peer && (is_overdue || (phase_age >= kPathCheckTimeout && has_reported(store, *peer))))
      return missing_path_message(store, node, *peer);
  }
  return is_overdue ? display_name(pending) + " did not respond in time: check the log of its daemon" : "";
}

// Returns the settings with the phase that a switch should be in now: the next one if all nodes have
// completed the current one, the way back if the switch has failed, and otherwise the current one.
static TransportSettings reconcile_phase(const Store& store, Duration phase_age) {
  using enum TransportPhase;
  TransportSettings settings = store.cluster.transport;
  if (!settings.is_switching()) return settings;
  const Node* pending = find_pending_node(store);

  // The plain paths have passed their check, so a node that does not report cannot make this phase fail.
  if (settings.phase == kLeavingTunnel) {
    const bool is_done = !pending || phase_age >= transport_phase_timeout(store);
    return is_done ? enter_phase(settings, kPlain) : settings;
  }
  // All nodes have completed the phase. TransportPhase lists the phases in the order in which they follow.
  if (!pending)
    return enter_phase(settings, static_cast<TransportPhase>(std::to_underlying(settings.phase) + 1));
  // This phase has no timeout, because its end promises that no ready node sends plain traffic.
  if (settings.phase == kEnteringTunnel) return settings;

  settings.failure = escape_control_characters(find_failure(store, *pending, phase_age));
  if (settings.failure.empty()) return settings;
  // Abandon the switch, and return to the transport that still carries the traffic.
  return enter_phase(settings, settings.uses_tunnel() ? kEnteringTunnel : kPlain);
}

// ---- The relay

// Workers never relay, because a relay sees the packets of overlay networks.
static bool can_relay(const Node& node) {
  return node.spec.role == NodeRole::kManager && node.reachable && node.state != NodeState::kDown &&
         !node.transport.public_key.empty() && node.transport.error.empty();
}

// Chooses the manager that the largest number of nodes reach directly. The current relay wins a tie, and
// stays if no manager can replace it.
static std::string choose_relay(const Store& store) {
  std::map<std::string, size_t> indirect_nodes;  // by candidate
  for (const auto& [raft_id, node_ids] : store.indexes.nodes_by_raft_id.all())
    for (const std::string& id : node_ids)
      if (can_relay(*store.node(id))) indirect_nodes[id] = 0;
  const std::string& current = store.cluster.transport.relay;
  if (indirect_nodes.empty()) return current;
  if (indirect_nodes.size() == 1) return indirect_nodes.begin()->first;

  for (const auto& [id, node] : store.nodes) {
    if (node.state != NodeState::kReady) continue;
    for (const std::string& manager : node.transport.indirect_managers)
      if (const auto candidate = indirect_nodes.find(manager); candidate != indirect_nodes.end())
        ++candidate->second;
  }
  const auto rank = [&](const auto& candidate) {
    return std::pair(candidate.second, candidate.first != current);
  };
  return std::ranges::min_element(indirect_nodes, {}, rank)->first;
}

TransportSettings reconcile_transport(const Store& store, Duration phase_age) {
  TransportSettings settings = reconcile_phase(store, phase_age);
  settings.relay = settings.has_tunnel() ? choose_relay(store) : "";
  return settings;
}

}  // namespace panal
