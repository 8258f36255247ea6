// Injects the faults of a FaultPlan: crashes, partitions, clock steps, stalls and disk errors.
#include "sim/workload.h"

namespace panal::sim {

FaultPlan FaultPlan::draw(Random& random) {
  FaultPlan plan;
  plan.crashes = random.chance(0.6);
  plan.partitions = random.chance(0.5);
  plan.packet_loss = random.chance(0.5);
  plan.clock_steps = random.chance(0.3);
  plan.clock_skew = random.chance(0.4);
  plan.stalls = random.chance(0.3);
  plan.slow_disks = random.chance(0.3);
  plan.disk_errors = random.chance(0.25);
  plan.task_failures = random.chance(0.4);
  plan.membership = random.chance(0.4);
  plan.ca_rotation = random.chance(0.3);
  plan.autolock = random.chance(0.3);
  plan.stop_during_join = plan.membership && random.chance(0.5);
  plan.mean_interval = random.between(Duration(1s), Duration(10s));
  plan.manager_loss = random.chance(0.1);
  plan.moves = random.chance(0.35);
  return plan;
}

std::string FaultPlan::text() const {
  std::string out;
  const auto add = [&](bool on, const char* name) {
    out += on ? std::string(out.empty() ? "" : " ") + name : "";
  };
  add(crashes, "crashes");
  add(partitions, "partitions");
  add(packet_loss, "loss");
  add(clock_steps, "clocks");
  add(clock_skew, "skew");
  add(stalls, "stalls");
  add(slow_disks, "disks");
  add(disk_errors, "errors");
  add(membership, "membership");
  add(task_failures, "trouble");
  add(ca_rotation, "authority");
  add(autolock, "lock");
  add(stop_during_join, "behind");
  add(manager_loss, "losses");
  add(moves, "moves");
  return out.empty() ? "none" : out;
}

Faults::Faults(SimWorld& world, FaultPlan plan, Moves& moves)
    : world_(world), plan_(plan), moves_(moves), random_(world.random.fork(12)) {}

void Faults::begin() {
  running_ = true;
  snapshot_forced_ = world_.shape.managers < 3;
  if (plan_.packet_loss)
    world_.network.conditions = {100us, Duration(random_.between(Duration(2ms), Duration(60ms))), 0.02,
                                 0.001};
  world_.lan.has_faults = plan_.packet_loss;
  for (auto& n : world_.nodes) n->files->short_writes = true;
  if (plan_.slow_disks)
    for (auto& n : world_.nodes) n->files->max_latency = random_.between(Duration(3ms), Duration(60ms));
  if (plan_.task_failures)
    for (auto& n : world_.nodes) n->machine->failure_rate = random_.chance(0.5) ? 0.05 : 0.2;
  if (plan_.clock_skew)  // These workers' clocks are wrong for the whole run.
    for (auto& n : world_.nodes)
      if (n->role() == NodeRole::kWorker && random_.chance(0.6)) step_clock(*n, draw_large_offset());
  world_.registry.failure_rate = 0.2;
  if (plan_.stop_during_join) world_.on_join = [this](const SimNode& manager) { stop_during_join(manager); };
  schedule_next();
  world_.loop.call_after(random_.between(Duration(1s), Duration(8s)), [this] { force_snapshot_install(); });
  if (plan_.manager_loss)
    world_.loop.call_after(random_.between(Duration(5s), Duration(15s)), [this] { lose_manager(); });
}

void Faults::schedule_next() {
  world_.loop.call_after(random_.between(Duration(100ms), plan_.mean_interval * 2), [this] {
    if (!running_ || !world_.violation().empty()) return;
    if (!paused_) inject_one();
    schedule_next();
  });
}

void Faults::inject_one() {
  std::vector<void (Faults::*)()> enabled;
  if (plan_.crashes) enabled.push_back(&Faults::crash);
  if (plan_.crashes) enabled.push_back(&Faults::upgrade);
  if (plan_.partitions) enabled.push_back(&Faults::partition);
  if (plan_.clock_steps) enabled.push_back(&Faults::step_any_clock);
  if (plan_.stalls) enabled.push_back(&Faults::stall);
  if (plan_.disk_errors) enabled.push_back(&Faults::disk_error);
  if (plan_.ca_rotation) enabled.push_back(&Faults::block_external_ca);
  if (plan_.moves) enabled.push_back(&Faults::move);
  if (!enabled.empty()) (this->*random_.pick(enabled))();
}

void Faults::block_external_ca() {
  if (!world_.external_ca.is_reachable) return;
  world_.note("the external CA is unreachable");
  world_.external_ca.is_reachable = false;
  world_.loop.call_after(random_.between(Duration(1s), Duration(15s)),
                         [this] { world_.external_ca.is_reachable = true; });
}

// With short-lived certificates, the downtime sometimes exceeds their validity.
Duration Faults::draw_downtime() {
  const Duration lifetime = world_.shape.certificate_validity;
  if (lifetime < 1h && random_.chance(0.2)) return random_.between(lifetime, lifetime * 2);
  return random_.chance(0.5) ? random_.between(Duration(10ms), Duration(2s))
                             : random_.between(Duration(2s), Duration(30s));
}

void Faults::stall() {
  auto& n = random_.pick(world_.nodes);
  const Duration d = random_.between(Duration(100ms), Duration(random_.chance(0.2) ? 20s : 3s));
  world_.note("stall of n" + std::to_string(n->index + 1) + " for " + std::to_string(d / 1ms) + " ms");
  if (n->process) n->process->loop.stall(world_.timeline.now + d);
}

void Faults::step_any_clock() {
  const auto roll = random_.below(10);
  const Duration offset = roll < 5   ? random_.between(Duration(-2s), Duration(2s))
                          : roll < 7 ? random_.between(Duration(-30s), Duration(30s))
                                     : draw_large_offset();
  step_clock(*random_.pick(world_.nodes), offset);
}

// Stops the daemon gracefully and starts it again, sometimes much later.
void Faults::upgrade() { stop_temporarily(random_.pick(world_.nodes)->index); }

void Faults::stop_temporarily(int victim) {
  if (!world_.is_up(victim)) return;
  world_.stop(victim);
  world_.loop.call_after(400ms + draw_downtime(), [this, victim] {
    if (running_) world_.restart(victim);
  });
}

// Stops the contacted manager or the leader while a node is joining.
void Faults::stop_during_join(const SimNode& manager) {
  const Duration when = random_.between(Duration(0s), Duration(random_.chance(0.5) ? 100ms : 3s));
  const bool stop_contacted = random_.chance(0.5);
  world_.loop.call_after(when, [this, stop_contacted, contacted = manager.index] {
    const SimNode* leader = world_.leader();
    if (running_) stop_temporarily(stop_contacted || !leader ? contacted : leader->index);
  });
}

void Faults::crash() {
  const auto kind = random_.chance(0.5) ? SimWorld::Crash::kMachine : SimWorld::Crash::kProcess;
  std::vector<int> victims;
  SimNode* leader = world_.leader();
  if (leader && random_.chance(0.3))
    victims = {leader->index};
  else
    victims = {static_cast<int>(random_.below(world_.nodes.size()))};
  if (random_.chance(0.05)) {
    victims.clear();
    for (auto& n : world_.nodes) victims.push_back(n->index);
  }
  for (const int victim : victims) {
    if (!world_.is_up(victim)) continue;
    const bool during_io = random_.chance(0.5);
    if (during_io) {
      world_.crash_after(victim, kind, random_.below(12));
      world_.loop.call_after(1s, [this, victim, kind, boot = world_.node(victim).boots] {
        if (running_ && world_.node(victim).boots == boot) world_.crash(victim, kind);
      });
    } else {
      world_.crash(victim, kind);
    }
    world_.loop.call_after(Duration(during_io ? 1s : 0s) + draw_downtime(), [this, victim] {
      if (running_) world_.restart(victim);
    });
  }
}

// In every run, one manager stays down until the leader has compacted the entries that it needs.
void Faults::force_snapshot_install() {
  if (!running_) return;
  SimNode* leader = world_.leader();
  std::vector<int> followers;
  for (auto& n : world_.nodes)
    if (n->manager() && n.get() != leader) followers.push_back(n->index);
  if (!leader || followers.size() < 2) {
    world_.loop.call_after(1s, [this] { force_snapshot_install(); });
    return;
  }
  const int victim = random_.pick(followers);
  const raft::Index last_index = world_.node(victim).manager()->replica().last_index();
  world_.crash(victim, random_.chance(0.5) ? SimWorld::Crash::kMachine : SimWorld::Crash::kProcess);
  await_compaction(victim, last_index);
}

void Faults::await_compaction(int victim, raft::Index last_index) {
  world_.loop.call_after(500ms, [this, victim, last_index] {
    if (!running_) return;
    if (world_.is_up(victim)) return force_snapshot_install();  // Another fault restarted it too early.
    SimNode* leader = world_.leader();
    if (leader && leader->manager()->replica().applied() > last_index &&
        !leader->manager()->replica().entry(last_index + 1)) {
      snapshot_forced_ = true;
      world_.restart(victim);
    } else
      await_compaction(victim, last_index);
  });
}

// The manager stays down until the faults stop, so the others must replace it.
void Faults::lose_manager() {
  std::vector<int> managers;
  for (auto& n : world_.nodes)
    if (n->manager()) managers.push_back(n->index);
  if (!running_) return;
  if (managers.size() < 3 || !snapshot_forced_) {  // The others must keep their quorum.
    world_.loop.call_after(1s, [this] { lose_manager(); });
    return;
  }
  lost_ = random_.pick(managers);
  world_.note("n" + std::to_string(*lost_ + 1) + " is lost");
  world_.crash(*lost_, SimWorld::Crash::kMachine);
}

bool Faults::is_replaced() const {
  if (!lost_ || world_.is_up(*lost_)) return true;
  const SimNode* leader = world_.leader();
  const Node* n = leader ? leader->manager()->store().node(world_.node(*lost_).node_id()) : nullptr;
  return leader && (!n || n->spec.role == NodeRole::kWorker);
}

// Fills the disk temporarily or fails a sync. The manager must recover by itself.
void Faults::disk_error() {
  auto& n = random_.pick(world_.nodes);
  if (n->role() != NodeRole::kManager) return;
  if (random_.chance(0.5))
    n->files->failing_syncs = 1;
  else
    n->files->free_bytes = random_.below(4000);
  world_.note("disk of n" + std::to_string(n->index + 1) +
              (n->files->free_bytes ? " has " + std::to_string(*n->files->free_bytes) + " bytes left"
                                    : " fails its next sync"));
  world_.loop.call_after(random_.between(Duration(2s), Duration(15s)), [this, node = n.get()] {
    if (!running_) return;
    node->files->free_bytes.reset();
    node->files->failing_syncs = 0;
  });
}

void Faults::partition() {
  const int count = static_cast<int>(world_.nodes.size());
  std::set<int> isolated;
  const int size = random_.between(1, std::max(1, count / 2));
  while (static_cast<int>(isolated.size()) < size)
    isolated.insert(static_cast<int>(random_.below(static_cast<uint64_t>(count))));
  const bool one_way = random_.chance(0.2);
  std::string text;
  for (const int n : isolated) text += " n" + std::to_string(n + 1);
  world_.note(std::string("cut off") + (one_way ? " one way:" : ":") + text);
  for (int a = 0; a < count; ++a)
    for (int b = 0; b < count; ++b)
      if (isolated.contains(a) != isolated.contains(b) && (!one_way || isolated.contains(a)))
        world_.network.cut(a, b, true);
  world_.loop.call_after(random_.between(Duration(200ms), Duration(random_.chance(0.5) ? 4s : 25s)), [this] {
    if (!running_) return;
    world_.note("links healed");
    world_.network.heal();
  });
}

// Returns between one hour and ten days, positive or negative.
Duration Faults::draw_large_offset() {
  const Duration offset = random_.chance(0.5) ? random_.between(Duration(1h), Duration(23h))
                                              : random_.between(Duration(24h), Duration(240h));
  return random_.chance(0.5) ? offset : -offset;
}

void Faults::step_clock(SimNode& n, Duration offset) {
  n.wall_offset += offset;
  if (n.role() == NodeRole::kManager || n.manager()) world_.manager_clocks_accurate = false;
  world_.note("clock of n" + std::to_string(n.index + 1) + " steps by " + std::to_string(offset / 1ms) +
              " ms");
}

// heal() calls this twice, to include daemons that were still shutting down.
void Faults::restart_all() {
  for (auto& n : world_.nodes)
    if (!n->process) world_.restart(n->index);
}

void Faults::heal() {
  running_ = false;
  world_.on_join = nullptr;
  world_.note("---- faults stop");
  world_.network.heal();
  world_.network.conditions = {};
  world_.lan.has_faults = false;
  world_.external_ca.is_reachable = true;
  world_.registry.failure_rate = 0;
  std::vector<int> with_snapshot;
  for (auto& n : world_.nodes)
    if (n->process && n->files->exists("/swarm/raft/snapshot")) with_snapshot.push_back(n->index);
  if (!with_snapshot.empty()) world_.crash(random_.pick(with_snapshot), SimWorld::Crash::kProcess);
  for (auto& n : world_.nodes) {
    n->machine->failure_rate = 0;
    n->files->heal();
    if (const auto m = n->manager(); m && m->replica().has_failed())
      world_.violate("the log of n" + std::to_string(n->index + 1) +
                     " has stopped: " + m->replica().failure());
    if (n->process) n->process->loop.stall({});
  }
  restart_all();
  world_.loop.call_after(1s, [this] { restart_all(); });
}

}  // namespace panal::sim
