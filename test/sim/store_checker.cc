// Implements StoreChecker: the invariants of tasks, addresses and ports that every committed write must
// preserve.
#include <algorithm>

#include "model/cluster_state.h"
#include "network/ipv4.h"
#include "sim/checkers.h"
#include "sim/services/devices.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/scheduler/scheduler.h"

namespace panal::sim {

static constexpr Duration kDrainTimeout = 5s;

// No two overlay networks have the same VNI or subnet.
static void check_overlays_are_distinct(SimWorld& world, const Store& store) {
  std::set<uint32_t> vnis;
  std::set<std::string> subnets;
  for (const auto& [id, network] : store.networks) {
    if (!vnis.insert(network.vni).second) world.violate("network " + id + " has the VNI of another one");
    for (const IpamPool& pool : network.network.pools)
      if (!subnets.insert(pool.subnet).second) world.violate("two networks have the subnet " + pool.subnet);
  }
}

// Whether the command was made from an earlier state of the store or of one of its tasks.
static bool is_stale(const Store& store, const Command& command) {
  const auto is_stale_task = [&store](const Change& change) {
    if (change.kind != Kind::kTask || !change.base_version) return false;
    const ClusterTask* task = store.task(change.id);
    return *change.base_version != (task ? task->meta.version : 0);
  };
  return command.base_index.value_or(store.index) != store.index ||
         std::ranges::any_of(command.changes, is_stale_task);
}

bool StoreChecker::apply(raft::Index index, const Command& command) {
  if (is_stale(store_, command)) {
    if (store_.apply(index, command)) world_.violate("the store has accepted a stale write");
    return false;
  }
  const Store& old = store_;
  for (const auto& c : command.changes) {
    const auto* object = c.object ? std::get_if<ClusterTask>(&*c.object) : nullptr;
    if (const auto* n = c.object ? std::get_if<Node>(&*c.object) : nullptr)
      if (const auto* previous = old.node(c.id);
          previous && (previous->spec.availability != n->spec.availability || previous->state != n->state))
        available_since_[c.id] = index;
    if (c.kind != Kind::kTask) continue;
    if (!object) {
      removed_.insert(c.id);
      continue;
    }
    if (removed_.contains(c.id)) world_.violate("task " + c.id + " was removed and came back");
    if (const auto* previous = old.task(c.id)) {
      check_task_update(*previous, *object, command.time);
      check_placement(*previous, *object, command);
    }
    if (const std::string violation = affinity_.check_task_write(old, *object); !violation.empty())
      world_.violate(violation);
  }
  rollouts_.before(store_, command);
  policies_.before(store_, command);
  world_.registry.check_no_downgrade(store_, command);
  const std::string unlock_key = store_.cluster.unlock_key;
  if (!store_.apply(index, command)) return false;
  if (store_.touched.contains(Kind::kNetwork)) check_overlays_are_distinct(world_, store_);
  store_.touched.clear();
  if (store_.cluster.unlock_key != unlock_key) unlock_keys_[index] = store_.cluster.unlock_key;
  rollouts_.after(store_, command);
  policies_.after(store_);
  check_after_write(command);
  return true;
}

void StoreChecker::check_task_update(const ClusterTask& old, const ClusterTask& next, WallTime written) {
  const std::string prefix =
      "task " + next.meta.id + " of " + next.service_name + "." + std::to_string(next.slot) + ": ";
  if (next.status.state < old.status.state)
    world_.violate(prefix + "state moved backwards from " + std::string(name_of(old.status.state)) + " to " +
                   std::string(name_of(next.status.state)));
  if (is_terminal(old.status.state) && next.status.state != old.status.state)
    world_.violate(prefix + "had finished as " + std::string(name_of(old.status.state)) + " and is now " +
                   std::string(name_of(next.status.state)));
  if (!old.node_id.empty() && old.node_id != next.node_id) world_.violate(prefix + "moved to another node");
  if (old.desired_state > TaskState::kRunning && next.desired_state < old.desired_state)
    world_.violate(prefix + "its desired state moved backwards after a shutdown");
  if (old.slot != next.slot || old.service_id != next.service_id || next.spec_version < old.spec_version)
    world_.violate(prefix + "changed its slot or service, or its version went back");
  check_drain(old, next);
  check_timing(old, next, written);
}

// The only replica of a stop-first service is assigned only after all other tasks have finished or their
// nodes are down.
void StoreChecker::check_placement(const ClusterTask& old, const ClusterTask& next, const Command& command) {
  if (old.status.state >= TaskState::kAssigned || next.status.state != TaskState::kAssigned) return;
  const Service* s = store_.service(next.service_id);
  // A rollback, which has its own update order, may finish in the same write.
  for (const auto& c : command.changes)
    if (c.id == next.service_id && c.object) s = std::get_if<Service>(&*c.object);
  if (!s || !is_singleton(*s)) return;
  for (const auto& [id, t] : store_.tasks) {
    const Node* n = store_.node(t.node_id);
    if (id != next.meta.id && t.service_id == next.service_id && t.status.state >= TaskState::kAssigned &&
        !is_terminal(t.status.state) && n &&
        (n->state != NodeState::kDown || is_in_restart_grace(*n, command.time)))
      world_.violate("task " + next.meta.id + " of " + next.service_name + " was assigned while " + id +
                     " is still alive");
  }
}

static bool routes_to(const Assignments& tables, const std::string& task) {
  for (const auto& row : tables.mesh_rows)
    if (row.task_id == task && row.serving) return true;
  for (const auto& n : tables.networks)
    for (const auto& row : n.rows)
      if (row.task_id == task && row.serving) return true;
  return false;
}

// A running task is shut down only when no ready node routes to it, or five seconds after it left the tables.
void StoreChecker::check_drain(const ClusterTask& old, const ClusterTask& next) {
  const std::string& id = next.meta.id;
  const MonoTime now = world_.timeline.now;
  if (next.serving)
    unrouted_at_.erase(id);
  else
    unrouted_at_.try_emplace(id, now);
  if (!should_run(old) || should_run(next) || old.status.state != TaskState::kRunning) return;
  const Node* node = store_.node(old.node_id);
  if (!node || node->state != NodeState::kReady || now - unrouted_at_.at(id) >= kDrainTimeout) return;
  for (const auto& n : world_.nodes) {
    const Node* object = store_.node(n->node_id());
    if (!n->machine->tables) continue;
    // A node that has just restarted uses its saved tables, which have index 0 and may be older than those it
    // acknowledged.
    const bool uses_saved_tables =
        n->process && (!n->process->swarm.is_connected() || n->machine->tables->index == 0);
    const bool just_restarted = uses_saved_tables && now - n->booted < kDrainTimeout;
    if (object && object->state == NodeState::kReady && !just_restarted && routes_to(*n->machine->tables, id))
      world_.violate("task " + id + " of " + next.service_name + " was shut down while n" +
                     std::to_string(n->index + 1) + " still routes to it");
  }
}

// A status carries the time of the leader that proposed it, however late it was committed. While the
// managers' clocks are accurate, a restarted task also waits for the restart delay.
void StoreChecker::check_timing(const ClusterTask& old, const ClusterTask& next, WallTime written) {
  const bool stamped = !(next.status.time == old.status.time);
  if (stamped && !(next.status.time == written))
    world_.violate("a status of task " + next.meta.id + " carries " + rfc3339(next.status.time) +
                   ", its leader wrote it at " + rfc3339(written));
  if (!world_.manager_clocks_accurate) return;
  const WallTime now = world_.true_time();
  if (stamped && written > now)
    world_.violate("a status of task " + next.meta.id + " carries " + rfc3339(written) + " at " +
                   rfc3339(now));
  if (next.attempt == 0 || old.status.state >= TaskState::kAssigned ||
      next.status.state != TaskState::kAssigned)
    return;
  const ClusterTask* last = nullptr;
  for (const auto& [id, t] : store_.tasks)
    if (t.service_id == next.service_id && t.slot == next.slot && (t.slot || t.node_id == next.node_id) &&
        t.status.state != TaskState::kShutdown && t.meta.create_index < next.meta.create_index &&
        (!last || t.meta.create_index > last->meta.create_index))
      last = &t;
  if (last && is_terminal(last->status.state) && last->attempt + 1 == next.attempt &&
      now - last->status.time < Duration(next.spec.restart.delay))
    world_.violate("task " + next.meta.id + " of " + next.service_name + "." + std::to_string(next.slot) +
                   " started " + std::to_string((now - last->status.time) / 1ms) +
                   " ms after its predecessor exited");
}

void StoreChecker::check_after_write(const Command& command) {
  bool may_change_addresses = false;
  for (const auto& c : command.changes) {
    if (const auto* t = c.kind == Kind::kTask ? store_.task(c.id) : nullptr) {
      if (created_.insert(c.id).second) check_new_task(*t);
      if (const std::string violation = find_device_violation(store_, *t); !violation.empty())
        world_.violate(violation);
    }
    may_change_addresses |= c.kind == Kind::kTask || c.kind == Kind::kService || c.kind == Kind::kNode ||
                            c.kind == Kind::kNetwork;
  }
  if (may_change_addresses) check_addresses();
}

// A slot gets a second task only if the first is stopping, finished, outdated, or on a node that cannot run
// it.
void StoreChecker::check_new_task(const ClusterTask& task) {
  if (!task.replaces.empty()) return;  // It moves the slot to a better node.
  for (const auto& [id, t] : store_.tasks) {
    if (id == task.meta.id || t.service_id != task.service_id || t.slot != task.slot ||
        (t.slot == 0 && t.node_id != task.node_id))
      continue;
    if (!should_run(t) || is_terminal(t.status.state) || t.spec_version != task.spec_version) continue;
    const Node* n = store_.node(t.node_id);
    const Service* s = store_.service(t.service_id);
    const bool fits = n && s && n->state != NodeState::kDown &&
                      n->spec.availability != Availability::kDrain && satisfies_constraints(t.spec, *n);
    // The plan may predate a write by another proposer.
    const auto since = available_since_.find(t.node_id);
    if (since != available_since_.end() && since->second + 20 > store_.index) continue;
    if (t.node_id.empty() || fits)
      world_.violate("task " + task.meta.id + " was created for slot " + std::to_string(task.slot) + " of " +
                     task.service_name + " where " + id + " is healthy");
  }
}

void StoreChecker::check_addresses() {
  std::set<std::pair<std::string, std::string>> allocated;
  const auto claim = [&](const std::string& network, std::string address, const std::string& prefix) {
    address = address.substr(0, address.find('/'));
    if (!address.empty() && !allocated.emplace(network, address).second)
      world_.violate("address " + address + " was allocated twice, now to " + prefix);
  };
  std::string ingress;
  for (const auto& [id, n] : store_.networks) {
    if (n.network.ingress) ingress = id;
    claim(id, n.network.pools.at(0).gateway, "the gateway of " + n.network.name);
  }
  std::set<uint32_t> indices;
  for (const auto& [id, n] : store_.nodes) {
    claim(ingress, n.mesh_address, "node " + id);
    if (n.mesh_index && !indices.insert(n.mesh_index).second)
      world_.violate("mesh index " + std::to_string(n.mesh_index) + " was allocated twice");
  }
  std::set<std::pair<std::string, uint32_t>> ports;
  for (const auto& [id, s] : store_.services) {
    for (const auto& v : s.vips) claim(v.network_id, v.address, "service " + s.spec.name);
    for (const auto& p : s.ports)
      if (p.mode == PublishMode::kIngress && p.published && !ports.emplace(p.protocol, p.published).second)
        world_.violate("port " + std::to_string(p.published) + " was allocated twice");
  }
  for (const auto& [id, t] : store_.tasks)
    if (!is_terminal(t.status.state))
      for (const auto& n : t.networks) claim(n.network_id, n.address, "task " + id);
}

}  // namespace panal::sim
