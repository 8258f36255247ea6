#include "lab/membership.h"

#include <algorithm>

#include "client/swarm.h"
#include "lab/network.h"
#include "lab/process.h"

namespace panal {

// The heartbeat is short so that a simulated failure shows quickly. A node is down after three missed
// heartbeats.
static constexpr int64_t kHeartbeatNanos = 2'000'000'000;

static client::Client client_for(const LabState& state, const LabNode& node) {
  return {{.host = state.api_host(node)}, {}, ""};
}

// Returns the swarm nodes with this hostname. There are several if the node has joined more than once.
static std::vector<client::NodeInfo> find_swarm_nodes(const client::Client& manager,
                                                      const std::string& name) {
  std::vector<client::NodeInfo> nodes = manager.nodes().list().value_or(std::vector<client::NodeInfo>());
  std::erase_if(nodes, [&](const client::NodeInfo& node) { return node.hostname != name; });
  return nodes;
}

static bool is_node_ready(const client::Client& manager, const std::string& name) {
  return std::ranges::any_of(find_swarm_nodes(manager, name),
                             [](const client::NodeInfo& node) { return node.state == "ready"; });
}

// Nodes advertise their interface instead of an address, so that they keep working after a move.
Result<> LabSwarm::join(const LabNode& node, const LabNode& manager) const {
  if (!can_connect(state_.site_of(node), state_.site_of(manager)))
    return fail(Code::kConflict, node.name + " cannot join the swarm, because the manager " + manager.name +
                                     " is behind the NAT of the site " + manager.site +
                                     "; put a manager at the site " + kPublicSite);
  TRY(const client::SwarmInfo swarm, client_for(state_, manager).swarm().inspect());
  const std::string& token = node.is_manager ? swarm.manager_token : swarm.worker_token;
  const JsonObject request{{"ListenAddr", "0.0.0.0:2377"},
                           {"AdvertiseAddr", kNodeInterface},
                           {"RemoteAddrs", JsonArray{Json(state_.address(manager) + ":2377")}},
                           {"JoinToken", token}};
  const auto joined = client_for(state_, node).swarm().join(request);
  if (!joined) return fail(wrap(node.name, joined.error()));
  return {};
}

Result<> LabSwarm::init(const std::string& transport) const {
  const LabNode& first = state_.nodes().at(0);
  const client::Client leader = client_for(state_, first);
  JsonObject spec{{"Dispatcher", JsonObject{{"HeartbeatPeriod", kHeartbeatNanos}}}};
  if (!transport.empty()) spec["Transport"] = transport;
  TRYV(leader.swarm().init(
      {{"ListenAddr", "0.0.0.0:2377"}, {"AdvertiseAddr", kNodeInterface}, {"Spec", spec}}));
  for (size_t i = 1; i < state_.nodes().size(); ++i) TRYV(join(state_.nodes()[i], first));
  const auto all_ready = [&] {
    return std::ranges::all_of(state_.nodes(),
                               [&](const LabNode& node) { return is_node_ready(leader, node.name); });
  };
  if (poll_until(all_ready)) return {};
  return fail(Code::kTimeout,
              "timed out waiting for all nodes to become ready; use `panal lab logs NODE` to see why");
}

// A node counts as a manager if it can list the swarm's nodes, because roles can change after the start.
std::optional<LabNode> LabSwarm::find_other_manager(const LabNode& node) const {
  std::vector<LabNode> candidates = state_.nodes();
  std::ranges::stable_partition(candidates, [&](const LabNode& other) {
    return can_connect(state_.site_of(node), state_.site_of(other));
  });
  for (const LabNode& other : candidates)
    if (other.number != node.number && is_reachable(other) && client_for(state_, other).nodes().list())
      return other;
  return std::nullopt;
}

std::optional<LabNode> LabSwarm::find_reachable_node() const {
  // An empty node has the number 0, so no node is excluded.
  if (auto manager = find_other_manager({})) return manager;
  const auto fallback =
      std::ranges::find_if(state_.nodes(), [&](const LabNode& node) { return is_reachable(node); });
  return fallback == state_.nodes().end() ? std::nullopt : std::optional(*fallback);
}

// A stopped node counts as a member, because its state is unknown.
bool LabSwarm::has_other_member(const LabNode& node) const {
  return std::ranges::any_of(state_.nodes(), [&](const LabNode& other) {
    if (other.number == node.number) return false;
    if (!is_running(other)) return true;
    const auto local = client_for(state_, other).swarm().local_node();
    return !local || local->state != "inactive";
  });
}

Result<bool> LabSwarm::join_if_exists(const LabNode& node) const {
  const auto manager = find_other_manager(node);
  if (!manager && has_other_member(node))
    return fail(Code::kUnavailable,
                "cannot add a node, because no manager is reachable; start or reconnect a manager first");
  if (!manager) return false;
  TRYV(join(node, *manager));
  const client::Client client = client_for(state_, *manager);
  if (poll_until([&] { return is_node_ready(client, node.name); })) return true;
  return fail(Code::kTimeout, node.name + " did not become ready in time; use `panal lab logs` to see why");
}

Result<> LabSwarm::demote(const LabNode& node) const {
  const auto manager = find_other_manager(node);
  if (!manager && has_other_member(node))
    return fail(Code::kConflict,
                "cannot remove " + node.name +
                    ", because no other manager is reachable; start or promote another manager first");
  if (!manager) return {};
  const client::Client client = client_for(state_, *manager);
  for (const client::NodeInfo& member : find_swarm_nodes(client, node.name)) {
    if (member.role != "manager") continue;
    JsonObject spec = member.spec;
    spec["Role"] = "worker";
    TRYV(client.nodes().update(member, spec));
    // The role in the spec changes at once, but ManagerStatus remains until the node has left the Raft group.
    const auto is_demoted = [&] {
      const auto current = client.nodes().inspect_raw(member.id);
      return current && !find_at(*current, {"ManagerStatus"});
    };
    if (!poll_until(is_demoted))
      return fail(Code::kTimeout, node.name + " is still a manager: timed out waiting for its demotion");
  }
  return {};
}

Result<> LabSwarm::remove(const LabNode& node) const {
  const auto manager = find_other_manager(node);
  if (!manager) return {};
  const client::Client client = client_for(state_, *manager);
  for (const client::NodeInfo& member : find_swarm_nodes(client, node.name))
    TRYV(client.nodes().remove(member.id, /*force=*/true));
  return {};
}

}  // namespace panal
