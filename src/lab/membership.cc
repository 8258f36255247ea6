// Who belongs to the playground's swarm: the first nodes, those that are added later, those that are removed.
#include <unistd.h>

#include <algorithm>

#include "base/json.h"
#include "client/client.h"
#include "lab/lab.h"
#include "sys/netlink/rtnl.h"

namespace panal {

static constexpr int kTries = 3000;  // of 20 ms: a busy machine takes its time
// Who pulls a plug in a playground wants to see what follows: a node counts as down after three of these.
static constexpr int64_t kHeartbeat = 2'000'000'000;  // ns

static cli::Engine engine_at(const std::string& socket) { return {{.host = "unix://" + socket}, {}, ""}; }

/// Asks until it is so, for a minute.
template <class F>
static bool becomes_so(F is_so) {
  for (int tries = 0; tries < kTries; ++tries) {
    if (is_so()) return true;
    ::usleep(20'000);
  }
  return false;
}

/// The swarm's nodes of that name: several, if it has joined more than once.
static std::vector<Json> named(cli::Engine& manager, const std::string& name) {
  std::vector<Json> out;
  const auto all = manager.get("/nodes");
  if (!all || !all->is_array()) return out;
  for (const auto& node : all->get_array())
    if (cli::text_at(node, {"Description", "Hostname"}) == name) out.push_back(node);
  return out;
}

static bool is_ready(cli::Engine& manager, const std::string& name) {
  return std::ranges::any_of(named(manager, name), [](const Json& node) {
    return cli::text_at(node, {"Status", "State"}) == "ready";
  });
}

Result<> Lab::join(const LabNode& n, const LabNode& manager) {
  cli::Engine there = engine_at(socket(manager));
  TRY(const Json swarm, there.get("/swarm"));
  const std::string token = cli::text_at(swarm, {"JoinTokens", n.manager ? "Manager" : "Worker"});
  const JsonObject wish{{"ListenAddr", "0.0.0.0:2377"},
                        {"AdvertiseAddr", address(n)},
                        {"RemoteAddrs", JsonArray{Json(address(manager) + ":2377")}},
                        {"JoinToken", token}};
  const auto joined = engine_at(socket(n)).post("/swarm/join", wish);
  if (!joined) return fail(wrap(n.name, joined.error()));
  return {};
}

Result<> Lab::form_swarm() {
  const LabNode& first = nodes_.at(0);
  cli::Engine leader = engine_at(socket(first));
  const JsonObject spec{{"Dispatcher", JsonObject{{"HeartbeatPeriod", kHeartbeat}}}};
  TRYV(leader.post(
      "/swarm/init",
      JsonObject{{"ListenAddr", "0.0.0.0:2377"}, {"AdvertiseAddr", address(first)}, {"Spec", spec}}));
  for (size_t i = 1; i < nodes_.size(); ++i) TRYV(join(nodes_[i], first));
  const auto all_ready = [&] {
    return std::ranges::all_of(nodes_, [&](const LabNode& n) { return is_ready(leader, n.name); });
  };
  if (becomes_so(all_ready)) return {};
  return fail(Code::kTimeout,
              "timed out waiting for all nodes to become ready; use `panal lab logs NODE` to see why");
}

std::optional<LabNode> Lab::manager_beside(const LabNode& node) const {
  for (const LabNode& n : nodes_)
    if (n.number != node.number && alive(n) && !n.cut && engine_at(socket(n)).get("/nodes")) return n;
  return std::nullopt;
}

std::optional<LabNode> Lab::speaker() const {
  if (auto manager = manager_beside({})) return manager;
  const auto any = std::ranges::find_if(nodes_, [&](const LabNode& n) { return alive(n) && !n.cut; });
  return any == nodes_.end() ? std::nullopt : std::optional(*any);
}

// Of a node that is off nobody can say that it has left.
bool Lab::has_swarm_beside(const LabNode& node) const {
  return std::ranges::any_of(nodes_, [&](const LabNode& n) {
    if (n.number == node.number) return false;
    const auto info = alive(n) ? engine_at(socket(n)).get("/info") : Result<Json>(Json());
    return !info || cli::text_at(*info, {"Swarm", "LocalNodeState"}) != "inactive";
  });
}

static int first_free(const std::vector<LabNode>& nodes) {
  int number = 1;
  while (std::ranges::any_of(nodes, [&](const LabNode& n) { return n.number == number; })) ++number;
  return number;
}

Result<std::string> Lab::add(const NewNode& wish) {
  TRY(const Fd lock, lock_changes());
  TRYV(load());
  if (!is_namespace(network_of("switch")))
    return fail(Code::kConflict,
                "the lab has been down since the host restarted; start it with `panal lab up`");
  for (const LabNode& left : std::vector(nodes_)) {
    if (!left.unfinished) continue;
    TRYV(demote(left));
    TRYV(take_away(left));
  }
  if (nodes_.size() >= kMostNodes)
    return fail(Code::kConflict, "a lab can have at most " + std::to_string(kMostNodes) + " nodes");

  LabNode n{.number = first_free(nodes_), .manager = wish.manager, .unfinished = true, .alone = wish.alone};
  n.name = "node" + std::to_string(n.number);
  TRYV(edit([&n](std::vector<LabNode>& nodes) {
    const auto after = std::ranges::find_if(nodes, [&](const LabNode& o) { return o.number > n.number; });
    nodes.insert(after, n);
  }));
  const auto make = [&]() -> Result<> {
    TRYV(make_node(n));
    TRYV(wait_ready(n));
    const auto manager = wish.alone ? std::nullopt : manager_beside(n);
    if (!manager && !wish.alone && has_swarm_beside(n))
      return fail(Code::kUnavailable,
                  "cannot add a node, because no manager is reachable; start or reconnect a manager first");
    if (manager) {
      TRYV(join(n, *manager));
      cli::Engine there = engine_at(socket(*manager));
      if (!becomes_so([&] { return is_ready(there, n.name); }))
        return fail(Code::kTimeout,
                    n.name + " did not become ready in time; use `panal lab logs` to see why");
    }
    n.alone = !manager;
    n.unfinished = false;
    return save_node(n);
  };
  if (const auto done = make(); !done) {
    (void)demote(n);
    (void)take_away(n);
    return std::unexpected(done.error());
  }
  return n.name;
}

// A manager leaves the others' vote before its machine goes: of two, one alone could decide nothing any more.
Result<> Lab::demote(const LabNode& n) {
  const auto manager = manager_beside(n);
  if (!manager && has_swarm_beside(n))
    return fail(Code::kConflict,
                "cannot remove " + n.name +
                    ", because no other manager is reachable; start or promote another manager first");
  if (!manager) return {};
  cli::Engine there = engine_at(socket(*manager));
  for (const Json& node : named(there, n.name)) {
    if (cli::text_at(node, {"Spec", "Role"}) != "manager") continue;
    Json spec = node.as_object().at("Spec");
    spec.as_object()["Role"] = "worker";
    const std::string path = "/nodes/" + cli::text_at(node, {"ID"});
    const std::string version = std::to_string(cli::number_at(node, {"Version", "Index"}));
    TRYV(there.post(path + "/update?version=" + version, spec));
    const auto is_out = [&] {
      const auto now = there.get(path);
      return now && !cli::find_at(*now, {"ManagerStatus"});
    };
    if (!becomes_so(is_out))
      return fail(Code::kTimeout, n.name + " is still a manager: timed out waiting for its demotion");
  }
  return {};
}

Result<> Lab::take_away(const LabNode& n) {
  TRYV(unmake_node(n));
  if (const auto manager = manager_beside(n)) {
    cli::Engine there = engine_at(socket(*manager));
    for (const Json& node : named(there, n.name))
      TRYV(there.remove("/nodes/" + cli::text_at(node, {"ID"}) + "?force=1"));
  }
  return edit([&n](std::vector<LabNode>& nodes) {
    std::erase_if(nodes, [&](const LabNode& known) { return known.number == n.number; });
  });
}

Result<> Lab::remove(const std::string& name) {
  TRY(const Fd lock, lock_changes());
  TRYV(load());
  TRY(LabNode n, find(name));
  if (nodes_.size() == 1)
    return fail(Code::kConflict, n.name + " is the last node; use `panal lab down` to remove the lab");
  TRYV(demote(n));
  n.unfinished = true;
  TRYV(save_node(n));
  return take_away(n);
}

}  // namespace panal
