// Manages the membership of the lab's swarm: it creates the swarm, and adds and removes nodes.
#include <unistd.h>

#include <algorithm>

#include "base/json.h"
#include "client/client.h"
#include "lab/lab.h"
#include "sys/netlink/rtnl.h"

namespace panal {

static constexpr int kMaxPolls = 3000;  // 20 ms each: a minute, for a busy machine
// The heartbeat is short so that a simulated failure shows quickly. A node is down after three missed
// heartbeats.
static constexpr int64_t kHeartbeatNanos = 2'000'000'000;

static cli::Client client_for(const std::string& socket) { return {{.host = "unix://" + socket}, {}, ""}; }

// Polls the condition for up to a minute.
template <class F>
static bool poll_until(F condition) {
  for (int attempt = 0; attempt < kMaxPolls; ++attempt) {
    if (condition()) return true;
    ::usleep(20'000);
  }
  return false;
}

// Returns the swarm nodes with this hostname. There are several if the node has joined more than once.
static std::vector<Json> find_swarm_nodes(cli::Client& manager, const std::string& name) {
  std::vector<Json> out;
  const auto nodes = manager.get("/nodes");
  if (!nodes || !nodes->is_array()) return out;
  for (const auto& node : nodes->get_array())
    if (cli::string_at(node, {"Description", "Hostname"}) == name) out.push_back(node);
  return out;
}

static bool is_node_ready(cli::Client& manager, const std::string& name) {
  return std::ranges::any_of(find_swarm_nodes(manager, name), [](const Json& node) {
    return cli::string_at(node, {"Status", "State"}) == "ready";
  });
}

Result<> Lab::join(const LabNode& node, const LabNode& manager) {
  cli::Client client = client_for(socket_path(manager));
  TRY(const Json swarm, client.get("/swarm"));
  const std::string token = cli::string_at(swarm, {"JoinTokens", node.is_manager ? "Manager" : "Worker"});
  const JsonObject request{{"ListenAddr", "0.0.0.0:2377"},
                           {"AdvertiseAddr", address(node)},
                           {"RemoteAddrs", JsonArray{Json(address(manager) + ":2377")}},
                           {"JoinToken", token}};
  const auto joined = client_for(socket_path(node)).post("/swarm/join", request);
  if (!joined) return fail(wrap(node.name, joined.error()));
  return {};
}

Result<> Lab::init_swarm() {
  const LabNode& first = nodes_.at(0);
  cli::Client leader = client_for(socket_path(first));
  const JsonObject spec{{"Dispatcher", JsonObject{{"HeartbeatPeriod", kHeartbeatNanos}}}};
  TRYV(leader.post(
      "/swarm/init",
      JsonObject{{"ListenAddr", "0.0.0.0:2377"}, {"AdvertiseAddr", address(first)}, {"Spec", spec}}));
  for (size_t i = 1; i < nodes_.size(); ++i) TRYV(join(nodes_[i], first));
  const auto all_ready = [&] {
    return std::ranges::all_of(nodes_, [&](const LabNode& node) { return is_node_ready(leader, node.name); });
  };
  if (poll_until(all_ready)) return {};
  return fail(Code::kTimeout,
              "timed out waiting for all nodes to become ready; use `panal lab logs NODE` to see why");
}

std::optional<LabNode> Lab::find_other_manager(const LabNode& node) const {
  for (const LabNode& other : nodes_)
    if (other.number != node.number && is_running(other) && !other.is_disconnected &&
        client_for(socket_path(other)).get("/nodes"))
      return other;
  return std::nullopt;
}

std::optional<LabNode> Lab::find_reachable_node() const {
  if (auto manager = find_other_manager({})) return manager;
  const auto fallback = std::ranges::find_if(
      nodes_, [&](const LabNode& node) { return is_running(node) && !node.is_disconnected; });
  return fallback == nodes_.end() ? std::nullopt : std::optional(*fallback);
}

// A stopped node counts as a member, because its state is unknown.
bool Lab::has_other_swarm_member(const LabNode& node) const {
  return std::ranges::any_of(nodes_, [&](const LabNode& other) {
    if (other.number == node.number) return false;
    const auto info = is_running(other) ? client_for(socket_path(other)).get("/info") : Result<Json>(Json());
    return !info || cli::string_at(*info, {"Swarm", "LocalNodeState"}) != "inactive";
  });
}

static int first_free_number(const std::vector<LabNode>& nodes) {
  int number = 1;
  while (std::ranges::any_of(nodes, [&](const LabNode& node) { return node.number == number; })) ++number;
  return number;
}

Result<std::string> Lab::add(const NodeOptions& options) {
  TRY(const Fd lock, lock_changes());
  TRYV(load());
  if (!is_namespace(netns_path("switch")))
    return fail(Code::kConflict,
                "the lab has been down since the host restarted; start it with `panal lab up`");
  for (const LabNode& leftover : std::vector(nodes_)) {
    if (!leftover.is_unfinished) continue;
    TRYV(demote(leftover));
    TRYV(delete_node(leftover));
  }
  if (nodes_.size() >= kMaxNodes)
    return fail(Code::kConflict, "a lab can have at most " + std::to_string(kMaxNodes) + " nodes");

  LabNode node{.number = first_free_number(nodes_),
               .is_manager = options.is_manager,
               .is_unfinished = true,
               .is_standalone = options.is_standalone};
  node.name = "node" + std::to_string(node.number);
  TRYV(update_nodes([&node](std::vector<LabNode>& nodes) {
    const auto after =
        std::ranges::find_if(nodes, [&](const LabNode& other) { return other.number > node.number; });
    nodes.insert(after, node);
  }));
  const auto create = [&]() -> Result<> {
    TRYV(create_node(node));
    TRYV(wait_ready(node));
    const auto manager = options.is_standalone ? std::nullopt : find_other_manager(node);
    if (!manager && !options.is_standalone && has_other_swarm_member(node))
      return fail(Code::kUnavailable,
                  "cannot add a node, because no manager is reachable; start or reconnect a manager first");
    if (manager) {
      TRYV(join(node, *manager));
      cli::Client client = client_for(socket_path(*manager));
      if (!poll_until([&] { return is_node_ready(client, node.name); }))
        return fail(Code::kTimeout,
                    node.name + " did not become ready in time; use `panal lab logs` to see why");
    }
    node.is_standalone = !manager;
    node.is_unfinished = false;
    return save_node(node);
  };
  if (const auto result = create(); !result) {
    (void)demote(node);
    (void)delete_node(node);
    return std::unexpected(result.error());
  }
  return node.name;
}

// A manager must leave the Raft group before it is destroyed. Otherwise, a swarm with two managers would lose
// its quorum.
Result<> Lab::demote(const LabNode& lab_node) {
  const auto manager = find_other_manager(lab_node);
  if (!manager && has_other_swarm_member(lab_node))
    return fail(Code::kConflict,
                "cannot remove " + lab_node.name +
                    ", because no other manager is reachable; start or promote another manager first");
  if (!manager) return {};
  cli::Client client = client_for(socket_path(*manager));
  for (const Json& member : find_swarm_nodes(client, lab_node.name)) {
    if (cli::string_at(member, {"Spec", "Role"}) != "manager") continue;
    Json spec = member.as_object().at("Spec");
    spec.as_object()["Role"] = "worker";
    const std::string path = "/nodes/" + cli::string_at(member, {"ID"});
    const std::string version = std::to_string(cli::int_at(member, {"Version", "Index"}));
    TRYV(client.post(path + "/update?version=" + version, spec));
    const auto is_demoted = [&] {
      const auto current = client.get(path);
      return current && !cli::find_at(*current, {"ManagerStatus"});
    };
    if (!poll_until(is_demoted))
      return fail(Code::kTimeout, lab_node.name + " is still a manager: timed out waiting for its demotion");
  }
  return {};
}

Result<> Lab::delete_node(const LabNode& node) {
  TRYV(destroy_node(node));
  if (const auto manager = find_other_manager(node)) {
    cli::Client client = client_for(socket_path(*manager));
    for (const Json& member : find_swarm_nodes(client, node.name))
      TRYV(client.remove("/nodes/" + cli::string_at(member, {"ID"}) + "?force=1"));
  }
  return update_nodes([&node](std::vector<LabNode>& nodes) {
    std::erase_if(nodes, [&](const LabNode& stored) { return stored.number == node.number; });
  });
}

Result<> Lab::remove(const std::string& name) {
  TRY(const Fd lock, lock_changes());
  TRYV(load());
  TRY(LabNode node, find(name));
  if (nodes_.size() == 1)
    return fail(Code::kConflict, node.name + " is the last node; use `panal lab down` to remove the lab");
  TRYV(demote(node));
  node.is_unfinished = true;
  TRYV(save_node(node));
  return delete_node(node);
}

}  // namespace panal
