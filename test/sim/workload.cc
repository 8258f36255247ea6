#include "sim/workload.h"

#include <algorithm>

#include "base/log.h"
#include "model/cluster_json.h"
#include "node/unlock_key.h"
#include "sim/policies/policy_checker.h"
#include "sim/services/specs.h"
#include "swarm/allocator/allocator.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/policy/job_schedule.h"
#include "swarm/policy/manager_count.h"

namespace panal::sim {

static constexpr size_t kMaxServices = 6;

Workload::Workload(SimWorld& world, RaftChecker& raft, const FaultPlan& plan)
    : world_(world), raft_(raft), plan_(plan), random_(world.random.fork(11)) {}

void Workload::begin() {
  on_ = true;
  next();
}

void Workload::next() {
  world_.loop.call_after(random_.between(Duration(50ms), Duration(3s)), [this] {
    if (!on_) return;
    std::vector<SimNode*> managers;
    for (auto& n : world_.nodes)
      if (n->manager()) managers.push_back(n.get());
    if (!managers.empty()) act(*random_.pick(managers));
    next();
  });
}

std::optional<Command> Workload::create(SimNode& at) {
  Service s;
  s.meta.id = at.process->entropy.swarm_id();
  take_first_spec(s, random_spec(random_, at.manager()->store()), at.process->loop.wall_now());
  world_.registry.pin(s.spec);
  s.spec.name = "s" + std::to_string(++names_);
  Command c;
  c.put(Kind::kService, std::move(s), 0);
  return c;
}

std::optional<Command> Workload::change(SimNode& at) {
  const Store& store = at.manager()->store();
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
  const WallTime now = at.process->loop.wall_now();
  ServiceSpec next = s.spec;
  if (roll < 5 && s.spec.mode == ServiceMode::kReplicated) {
    next.replicas = random_.below(8);
  } else if (roll == 5 && s.previous) {
    next = *s.previous;
  } else if (roll == 6) {  // takes up what was paused; --force replaces all tasks
    next.task.force_update += random_.chance(0.5);
  } else {
    next = random_spec(random_, store);
    next.name = s.spec.name, next.mode = s.spec.mode;
    world_.registry.pin(next);
    if (is_job(next.mode)) next.task.container.image = "batch:1";
    if (random_.chance(0.5)) next.task.networks = s.spec.task.networks, next.ports = s.spec.ports;
  }
  change_spec(s, std::move(next), roll == 5 && s.previous, now);
  c.put(Kind::kService, std::move(s), version);
  return c;
}

std::optional<Command> Workload::change_node(SimNode& at) {
  const Store& store = at.manager()->store();
  if (store.nodes.empty()) return std::nullopt;
  auto it = store.nodes.begin();
  std::advance(it, static_cast<long>(random_.below(store.nodes.size())));
  Node n = it->second;
  const Availability wish[] = {Availability::kActive, Availability::kActive, Availability::kPause,
                               Availability::kDrain};
  n.spec.availability = wish[random_.below(4)];
  Command c;
  c.put(Kind::kNode, n, it->second.meta.version);
  return c;
}

// A node that left is demoted, and removed once it is known to be down: as the API allows it.
std::optional<Change> Workload::bury(const Node& given) {
  Command c;
  if (given.spec.role == NodeRole::kManager) {
    Node n = given;
    n.spec.role = NodeRole::kWorker;
    c.put(Kind::kNode, n, given.meta.version);
  } else if (given.state == NodeState::kDown) {
    c.remove(Kind::kNode, given.meta.id);
  }
  return c.empty() ? std::nullopt : std::optional(c.changes.front());
}

// A majority of the managers' group stays, whether or not it hears in time that this one has gone.
bool Workload::can_spare(const SimNode& leaver) const {
  const auto stays = [&](raft::Id id) {
    return std::ranges::any_of(world_.nodes, [&](const auto& n) {
      return n.get() != &leaver && n->manager() && n->raft_id() == id && !forced_out_.contains(n->index);
    });
  };
  return std::ranges::all_of(world_.nodes, [&](const auto& n) {
    if (!n->manager()) return true;
    size_t voters = 0, left = 0;
    for (const auto& s : n->manager()->replica().configuration())
      if (s.role == raft::Role::kVoter) {
        ++voters;
        left += stays(s.id);
      }
    return left > voters / 2;
  });
}

// Managers are demoted before they leave; by force they go where nothing else happens to the others.
void Workload::leave(SimNode& n, size_t managers) {
  if (!n.process) return;
  if (n.role() == NodeRole::kWorker && !n.manager()) return world_.leave(n, false);
  if (!plan_.calm() || managers <= 3 || !can_spare(n)) return;
  forced_out_.insert(n.index);
  world_.leave(n, true);
}

std::optional<Command> Workload::change_members(SimNode& at) {
  const Store& store = at.manager()->store();
  std::vector<SimNode*> members, outside;
  for (auto& n : world_.nodes)
    if (n->member() || n->joining())
      members.push_back(n.get());
    else if (n->process)
      outside.push_back(n.get());
  size_t managers = 0;
  for (const auto& [id, n] : store.nodes) managers += n.spec.role == NodeRole::kManager;
  if (!outside.empty() && random_.chance(plan_.behind ? 0.5 : 0.2)) {
    world_.join(at, *random_.pick(outside),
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
    if (auto gone = bury(n)) c.changes.push_back(std::move(*gone));
  } else if (roll == 2 && n.spec.role == NodeRole::kWorker && n.raft_id == 0 && members.size() > 3) {
    c.remove(Kind::kNode, n.meta.id);  // docker node rm --force
  } else if (n.spec.role == NodeRole::kWorker ? managers < 5 : at.manager()->may_demote(n).has_value()) {
    n.spec.role = n.spec.role == NodeRole::kWorker ? NodeRole::kManager : NodeRole::kWorker;
    c.put(Kind::kNode, n, it->second.meta.version);
  }
  return c.empty() ? std::nullopt : std::optional(std::move(c));
}

// docker swarm ca --rotate: to one of the swarm's own, or to the one outside.
std::optional<Command> Workload::change_authority(SimNode& at) {
  ClusterSettings next = at.manager()->store().cluster;
  if (next.meta.version == 0) return std::nullopt;  // it has not caught up, which the API waits for
  AuthorityWish wish{{}, next.external_cas, true};
  if (random_.chance(0.4)) {
    const std::string& outside = world_.outside.ca.certificate;
    wish = {{outside, ""}, {{"cfssl", OutsideAuthority::kUrl, outside, {}}}, false};
  }
  if (!at.process->swarm.change_authority(next, wish)) return std::nullopt;
  Command c;
  const uint64_t version = next.meta.version;
  c.put(Kind::kCluster, std::move(next), version);
  return c;
}

// docker swarm update --autolock, and docker swarm unlock-key --rotate.
std::optional<Command> Workload::change_lock(SimNode& at) {
  ClusterSettings next = at.manager()->store().cluster;
  if (next.meta.version == 0) return std::nullopt;  // as above
  const bool locks = next.unlock_key.empty() || random_.chance(0.6);
  next.unlock_key = locks ? make_unlock_key(at.process->entropy) : "";
  Command c;
  const uint64_t version = next.meta.version;
  c.put(Kind::kCluster, std::move(next), version);
  return c;
}

std::optional<Command> Workload::create_network(SimNode& at) {
  const Store& store = at.manager()->store();
  if (store.networks.size() > 3) return std::nullopt;
  ClusterNetwork n;
  n.meta.id = at.process->entropy.swarm_id();
  n.network.name = "net" + std::to_string(++names_), n.network.driver = "overlay", n.network.scope = "swarm";
  if (!choose_overlay_subnet(store, n)) return std::nullopt;
  Command c;
  c.put(Kind::kNetwork, n, 0);
  return c;
}

// What Swarm does not have (sim/asking/).
std::optional<Command> Workload::ask_for_more(SimNode& at) {
  if (plan_.losses && !at.manager()->store().cluster.labels.contains(kManagersLabel))
    return let_all_manage(at.manager()->store());
  const auto roll = random_.below(12);
  if (roll == 0) world_.demand.shift(random_);
  if (roll == 1 || roll > 9) world_.registry.push(Registry::any_image(random_));
  if (roll < 2 || roll > 9) return std::nullopt;
  if (roll < 4) return ask_to_spread(at, random_);
  if (roll < 6 && plan_.membership && !plan_.losses) return ask_for_managers(at, random_);
  return ask_for_file(at, random_);
}

void Workload::act(SimNode& at) {
  const Store& store = at.manager()->store();
  const auto roll = random_.below(10);
  std::optional<Command> command;
  SimNode* const leader = random_.chance(0.3) ? world_.leader() : nullptr;
  if (leader)
    command = ask_for_more(*leader);
  else if (plan_.membership && random_.chance(0.1))
    command = change_members(at);
  else if (plan_.authority && random_.chance(0.05))
    command = change_authority(at);
  else if (plan_.lock && random_.chance(0.08))
    command = change_lock(at);
  else if (roll == 0)
    command = change_node(at);
  else if (roll == 1)
    command = random_.chance(0.3) ? remove_unused(at, random_) : create_network(at);
  else if (store.services.size() < kMaxServices && (roll < 5 || store.services.empty()))
    command = create(at);
  else
    command = change(at);
  if (command) submit(leader ? *leader : at, std::move(*command), "request");
}

void Workload::submit(SimNode& at, Command command, std::string what) {
  ++asked;
  command.time = at.process->loop.wall_now() + Duration(asked);  // no two requests are the same bytes
  at.process->scope.spawn(carry(&at, std::move(command), std::move(what)));
}

Task<void> Workload::carry(SimNode* at, Command command, std::string what) {
  const int number = asked;
  log::info("{} {}: {}", what, number, encode(command).substr(0, 160));
  CHECK(encode(*decode_command(encode(command))) == encode(command));
  const ManagerPtr m = at->manager();
  const MonoTime asked_at = at->process->loop.now();
  auto done = co_await m->propose(command);
  if (what == "repair") repairing_ = false;
  if (at->process->dying) co_return;  // nobody is there to hear the answer
  log::info("{} {} {}", what, number, done ? "acknowledged" : "refused: " + done.error().message);
  if (!done) {
    ++refused;
    co_return;
  }
  ++acknowledged;
  // After its deadline a manager may confirm what the leader has done without having it here yet.
  raft_.acknowledged(*at, command,
                     at->process->loop.now() - asked_at < 15s ? m->replica().applied() : UINT64_MAX);
}

// It was removed; or all managers it knew have gone or are workers now, and nobody tells it of others, as in
// Swarm. Its user takes it out.
bool Workload::is_stranded(const SimNode& n, const SimNode& leader) const {
  if (!n.process || !n.member() || n.joining() || n.process->swarm.connected()) return false;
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
      MonoTime& told = told_to_leave_[n->index];
      if (world_.timeline.now - told < 5s) continue;
      told = world_.timeline.now;
      world_.leave(*n, true);
    }
  // All were demoted at once, each while the others still managed: the one that could not go is promoted
  // again.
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
  for (const auto& [id, given] : nodes) {
    if (std::ranges::none_of(world_.nodes, [&](const auto& n) { return n->node_id() == id; })) {
      clean = false;
      if (auto gone = bury(given)) c.changes.push_back(std::move(*gone));
    } else if (given.spec.availability != Availability::kActive) {
      Node n = given;
      n.spec.availability = Availability::kActive;
      c.put(Kind::kNode, n, given.meta.version);
    }
  }
  if (c.empty()) return clean;
  repairing_ = true;
  submit(*leader, std::move(c), "repair");
  return false;
}

bool Workload::retire() {
  SimNode* leader = world_.leader();
  if (!leader || repairing_) return false;
  Command c;
  for (const auto& [id, s] : leader->manager()->store().services)
    if (!lasts(s.spec) && !has_timetable(s.spec)) c.remove(Kind::kService, id);
  if (c.empty()) return true;
  repairing_ = true;
  submit(*leader, std::move(c), "repair");
  return false;
}

}  // namespace panal::sim
