#include "sim/workload.h"

#include <algorithm>

#include "base/log.h"
#include "model/cluster_json.h"
#include "node/unlock_key.h"
#include "sim/policies/policy_checker.h"
#include "sim/services/specs.h"
#include "swarm/allocator/allocator.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/policy/manager_count.h"
#include "swarm/spec/policies.h"

namespace panal::sim {

static constexpr size_t kMaxServices = 6;

Workload::Workload(SimWorld& world, RaftChecker& raft, const FaultPlan& plan)
    : world_(world), raft_(raft), plan_(plan), random_(world.random.fork(11)) {}

void Workload::begin() {
  running_ = true;
  schedule_next();
}

void Workload::schedule_next() {
  world_.loop.call_after(random_.between(Duration(50ms), Duration(3s)), [this] {
    if (!running_) return;
    std::vector<SimNode*> managers;
    for (auto& n : world_.nodes)
      if (n->manager()) managers.push_back(n.get());
    if (!managers.empty()) send_random_request(*random_.pick(managers));
    schedule_next();
  });
}

std::optional<Command> Workload::create_service(SimNode& manager_node) {
  Service s;
  s.meta.id = manager_node.process->entropy.swarm_id();
  set_initial_spec(s, random_spec(random_, manager_node.manager()->store()),
                   manager_node.process->loop.wall_now());
  world_.registry.pin(s.spec);
  s.spec.name = "s" + std::to_string(++names_);
  Command c;
  c.put(Kind::kService, std::move(s), 0);
  return c;
}

std::optional<Command> Workload::change_service(SimNode& manager_node) {
  const Store& store = manager_node.manager()->store();
  if (store.services.empty()) return std::nullopt;
  auto it = store.services.begin();
  std::advance(it, static_cast<long>(random_.below(store.services.size())));
  Service s = it->second;
  const uint64_t version = s.meta.version;
  const auto roll = random_.below(10);
  Command c;
  if (roll < 2) {
    c.remove(Kind::kService, s.meta.id);
    return c;
  }
  const WallTime now = manager_node.process->loop.wall_now();
  ServiceSpec next = s.spec;
  if (roll < 5 && s.spec.mode == ServiceMode::kReplicated) {
    next.replicas = random_.below(8);
  } else if (roll == 5 && s.previous) {
    next = *s.previous;
  } else if (roll == 6) {  // Resumes a paused update, or forces a new one.
    next.task.force_update += random_.chance(0.5);
  } else {
    next = random_spec(random_, store);
    next.name = s.spec.name;
    next.mode = s.spec.mode;
    world_.registry.pin(next);
    if (is_job(next.mode)) next.task.container.image = "batch:1";
    if (random_.chance(0.5)) {
      next.task.networks = s.spec.task.networks;
      next.ports = s.spec.ports;
    }
  }
  change_spec(s, std::move(next), roll == 5 && s.previous ? SpecChange::kRollback : SpecChange::kUpdate, now);
  c.put(Kind::kService, std::move(s), version);
  return c;
}

std::optional<Command> Workload::change_node(SimNode& manager_node) {
  const Store& store = manager_node.manager()->store();
  if (store.nodes.empty()) return std::nullopt;
  auto it = store.nodes.begin();
  std::advance(it, static_cast<long>(random_.below(store.nodes.size())));
  Node n = it->second;
  const Availability choices[] = {Availability::kActive, Availability::kActive, Availability::kPause,
                                  Availability::kDrain};
  n.spec.availability = choices[random_.below(4)];
  Command c;
  c.put(Kind::kNode, n, it->second.meta.version);
  return c;
}

// As the API requires, a node that has left is first demoted, and removed once it is down.
std::optional<Change> Workload::remove_departed(const Node& node) {
  Command c;
  if (node.spec.role == NodeRole::kManager) {
    Node n = node;
    n.spec.role = NodeRole::kWorker;
    c.put(Kind::kNode, n, node.meta.version);
  } else if (node.state == NodeState::kDown) {
    c.remove(Kind::kNode, node.meta.id);
  }
  return c.empty() ? std::nullopt : std::optional(c.changes.front());
}

// Returns true if a majority of the voters remains, even if they do not learn that this manager has left.
bool Workload::can_remove(const SimNode& leaver) const {
  const auto stays = [&](raft::Id id) {
    return std::ranges::any_of(world_.nodes, [&](const auto& n) {
      return n.get() != &leaver && n->manager() && n->raft_id() == id && !forced_out_.contains(n->index);
    });
  };
  return std::ranges::all_of(world_.nodes, [&](const auto& n) {
    if (!n->manager()) return true;
    size_t voters = 0, remaining = 0;
    for (const auto& s : n->manager()->replica().configuration())
      if (s.role == raft::Role::kVoter) {
        ++voters;
        remaining += stays(s.id);
      }
    return remaining > voters / 2;
  });
}

// A manager is normally demoted before it leaves. It leaves by force only if no fault can affect the others.
void Workload::leave(SimNode& n, size_t managers) {
  if (!n.process) return;
  if (n.role() == NodeRole::kWorker && !n.manager()) return world_.leave(n, false);
  if (!plan_.keeps_managers_available() || managers <= 3 || !can_remove(n)) return;
  forced_out_.insert(n.index);
  world_.leave(n, true);
}

std::optional<Command> Workload::change_members(SimNode& manager_node) {
  const Store& store = manager_node.manager()->store();
  std::vector<SimNode*> members, non_members;
  for (auto& n : world_.nodes)
    if (n->is_member() || n->is_joining())
      members.push_back(n.get());
    else if (n->process)
      non_members.push_back(n.get());
  size_t managers = 0;
  for (const auto& [id, n] : store.nodes) managers += n.spec.role == NodeRole::kManager;
  if (!non_members.empty() && random_.chance(plan_.stop_during_join ? 0.5 : 0.2)) {
    world_.join(manager_node, *random_.pick(non_members),
                random_.chance(0.5) && managers < 5 ? NodeRole::kManager : NodeRole::kWorker);
    return std::nullopt;
  }
  const auto roll = random_.below(8);
  if (roll < 2) {
    if (members.size() > 3) leave(*random_.pick(members), managers);
    return std::nullopt;
  }
  if (store.nodes.empty()) return std::nullopt;
  auto it = store.nodes.begin();
  std::advance(it, static_cast<long>(random_.below(store.nodes.size())));
  Command c;
  Node n = it->second;
  if (std::ranges::none_of(members, [&](const SimNode* m) { return m->node_id() == n.meta.id; })) {
    if (auto change = remove_departed(n)) c.changes.push_back(std::move(*change));
  } else if (roll == 2 && n.spec.role == NodeRole::kWorker && n.raft_id == 0 && members.size() > 3) {
    c.remove(Kind::kNode, n.meta.id);  // Like `docker node rm --force`.
  } else if (n.spec.role == NodeRole::kWorker ? managers < 5
                                              : manager_node.manager()->check_can_demote(n).has_value()) {
    n.spec.role = n.spec.role == NodeRole::kWorker ? NodeRole::kManager : NodeRole::kWorker;
    c.put(Kind::kNode, n, it->second.meta.version);
  }
  return c.empty() ? std::nullopt : std::optional(std::move(c));
}

// Like `docker swarm ca --rotate`, to a generated root or to the external CA.
std::optional<Command> Workload::rotate_ca(SimNode& manager_node) {
  ClusterSettings next = manager_node.manager()->store().cluster;
  if (next.meta.version == 0) return std::nullopt;  // The API would wait for this manager to catch up.
  CaConfig config{{}, next.external_cas, true};
  if (random_.chance(0.4)) {
    const std::string& external_root = world_.external_ca.ca.certificate;
    config = {{external_root, ""}, {{"cfssl", SimExternalCa::kUrl, external_root, {}}}, false};
  }
  if (!manager_node.process->swarm.apply_ca_config(next, config)) return std::nullopt;
  Command c;
  const uint64_t version = next.meta.version;
  c.put(Kind::kCluster, std::move(next), version);
  return c;
}

// Like `docker swarm update --autolock` and `docker swarm unlock-key --rotate`.
std::optional<Command> Workload::change_autolock(SimNode& manager_node) {
  ClusterSettings next = manager_node.manager()->store().cluster;
  if (next.meta.version == 0) return std::nullopt;  // The manager has not caught up.
  const bool enable = next.unlock_key.empty() || random_.chance(0.6);
  next.unlock_key = enable ? make_unlock_key(manager_node.process->entropy) : "";
  Command c;
  const uint64_t version = next.meta.version;
  c.put(Kind::kCluster, std::move(next), version);
  return c;
}

std::optional<Command> Workload::create_network(SimNode& manager_node) {
  const Store& store = manager_node.manager()->store();
  if (store.networks.size() > 3) return std::nullopt;
  ClusterNetwork n;
  n.meta.id = manager_node.process->entropy.swarm_id();
  n.network.name = "net" + std::to_string(++names_);
  n.network.driver = "overlay";
  n.network.scope = "swarm";
  if (!choose_overlay_subnet(store, n)) return std::nullopt;
  Command c;
  c.put(Kind::kNetwork, n, 0);
  return c;
}

// Uses the features that Panal adds to Docker Swarm.
std::optional<Command> Workload::use_extensions(SimNode& manager_node) {
  if (plan_.manager_loss && !manager_node.manager()->store().cluster.labels.contains(kManagersLabel))
    return make_all_nodes_candidates(manager_node.manager()->store());
  const auto roll = random_.below(12);
  if (roll == 0) world_.demand.shift(random_);
  if (roll == 1 || roll > 9) world_.registry.push(Registry::random_image(random_));
  if (roll < 2 || roll > 9) return std::nullopt;
  if (roll < 4) return random_rebalance_request(manager_node, random_);
  if (roll < 6 && plan_.membership && !plan_.manager_loss)
    return random_manager_policy_write(manager_node, random_);
  return random_secret_write(manager_node, random_);
}

void Workload::send_random_request(SimNode& manager_node) {
  const Store& store = manager_node.manager()->store();
  const auto roll = random_.below(10);
  std::optional<Command> command;
  SimNode* const leader = random_.chance(0.3) ? world_.leader() : nullptr;
  if (leader)
    command = use_extensions(*leader);
  else if (plan_.membership && random_.chance(0.1))
    command = change_members(manager_node);
  else if (plan_.ca_rotation && random_.chance(0.05))
    command = rotate_ca(manager_node);
  else if (plan_.autolock && random_.chance(0.08))
    command = change_autolock(manager_node);
  else if (roll == 0)
    command = change_node(manager_node);
  else if (roll == 1)
    command = random_.chance(0.3) ? random_removal(manager_node, random_) : create_network(manager_node);
  else if (store.services.size() < kMaxServices && (roll < 5 || store.services.empty()))
    command = create_service(manager_node);
  else
    command = change_service(manager_node);
  if (command) submit(leader ? *leader : manager_node, std::move(*command), "request");
}

void Workload::submit(SimNode& manager_node, Command command, std::string label) {
  ++submitted;
  command.time = manager_node.process->loop.wall_now() + Duration(submitted);  // Makes every request unique.
  manager_node.process->scope.spawn(run_request(&manager_node, std::move(command), std::move(label)));
}

Task<void> Workload::run_request(SimNode* manager_node, Command command, std::string label) {
  const int number = submitted;
  log::info("{} {}: {}", label, number, encode(command).substr(0, 160));
  CHECK(encode(*decode_command(encode(command))) == encode(command));
  const ManagerPtr m = manager_node->manager();
  const MonoTime submitted_at = manager_node->process->loop.now();
  auto done = co_await m->propose(command);
  if (label == "repair") repairing_ = false;
  if (manager_node->process->dying) co_return;  // The client's connection is gone.
  log::info("{} {} {}", label, number, done ? "acknowledged" : "refused: " + done.error().message);
  if (!done) {
    ++rejected;
    co_return;
  }
  ++acknowledged;
  // After its deadline, a manager may acknowledge a write that it has not applied yet.
  raft_.record_ack(
      *manager_node, command,
      manager_node->process->loop.now() - submitted_at < 15s ? m->replica().applied() : UINT64_MAX);
}

// Returns true if the node was removed, or if none of the managers that it knows is still a manager. As in
// Docker Swarm, a user must make such a node leave.
bool Workload::is_stranded(const SimNode& n, const SimNode& leader) const {
  if (!n.process || !n.is_member() || n.is_joining() || n.process->swarm.is_connected()) return false;
  if (!leader.manager()->store().node(n.node_id())) return true;
  const auto known = n.process->swarm.remote_managers();
  return std::ranges::none_of(leader.manager()->replica().configuration(), [&](const auto& s) {
    return s.id == n.raft_id() ||
           std::ranges::any_of(known, [&](const auto& m) { return m.second == s.address; });
  });
}

bool Workload::repair() {
  SimNode* leader = world_.leader();
  if (!leader || repairing_) return false;
  Command c;
  bool clean = true;
  for (auto& n : world_.nodes)
    if (is_stranded(*n, *leader)) {
      clean = false;
      MonoTime& requested_at = leave_requested_at_[n->index];
      if (world_.timeline.now - requested_at < 5s) continue;
      requested_at = world_.timeline.now;
      world_.leave(*n, true);
    }
  // Concurrent demotions can leave no manager in the store. Promote the leader, which could not step down.
  const auto& nodes = leader->manager()->store().nodes;
  if (std::ranges::none_of(nodes, [](const auto& n) {
        return n.second.spec.role == NodeRole::kManager && n.second.raft_id != 0;
      })) {
    Node n = nodes.at(leader->node_id());
    n.spec.role = NodeRole::kManager;
    c.put(Kind::kNode, n, n.meta.version);
    repairing_ = true;
    submit(*leader, std::move(c), "repair");
    return false;
  }
  for (const auto& [id, node] : nodes) {
    if (std::ranges::none_of(world_.nodes, [&](const auto& n) { return n->node_id() == id; })) {
      clean = false;
      if (auto change = remove_departed(node)) c.changes.push_back(std::move(*change));
    } else if (node.spec.availability != Availability::kActive) {
      Node n = node;
      n.spec.availability = Availability::kActive;
      c.put(Kind::kNode, n, node.meta.version);
    }
  }
  if (c.empty()) return clean;
  repairing_ = true;
  submit(*leader, std::move(c), "repair");
  return false;
}

bool Workload::remove_unstable_services() {
  SimNode* leader = world_.leader();
  if (!leader || repairing_) return false;
  Command c;
  for (const auto& [id, s] : leader->manager()->store().services)
    if (!runs_indefinitely(s.spec) && !has_schedule(s.spec)) c.remove(Kind::kService, id);
  if (c.empty()) return true;
  repairing_ = true;
  submit(*leader, std::move(c), "repair");
  return false;
}

}  // namespace panal::sim
