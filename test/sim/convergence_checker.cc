// Implements ConvergenceChecker, and the description of the cluster after a failed run.
#include "sim/checkers.h"
#include "sim/services/devices.h"
#include "sim/services/rollout_checker.h"
#include "sim/services/specs.h"
#include "swarm/orchestrator/jobs.h"
#include "swarm/orchestrator/orchestrator.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/policies.h"

namespace panal::sim {

static std::string name(const SimNode& n) { return "n" + std::to_string(n.index + 1); }

std::string ConvergenceChecker::check_managers() {
  const MonoTime now = world_.timeline.now;
  recent_indexes_.emplace_back(now, raft_.store_checker().store().index);
  while (recent_indexes_.size() > 1 && now - recent_indexes_[1].first >= 1s) recent_indexes_.pop_front();
  if (!world_.leader()) return "no leader";
  for (const auto& n : world_.nodes) {
    const auto m = n->manager();
    if (!m) {
      if (n->is_member() && n->role() == NodeRole::kManager) return name(*n) + " is down";
      continue;
    }
    if (m->replica().has_failed()) return name(*n) + "'s log has stopped: " + m->replica().failure();
    if (m->store().index < recent_indexes_.front().second)
      return name(*n) + " has applied " + std::to_string(m->store().index) +
             ", a second ago the history ended at " + std::to_string(recent_indexes_.front().second);
  }
  return {};
}

// Checks that the store, the nodes and the Raft group agree on the managers, and that all managers vote.
std::string ConvergenceChecker::check_members() {
  const Store& store = raft_.store_checker().store();
  std::set<raft::Id> managers;
  for (const auto& n : world_.nodes) {
    if (!n->is_member()) continue;
    const Node* object = store.node(n->node_id());
    if (!object || object->state != NodeState::kReady)
      return name(*n) + " is not ready: " + (object ? object->message : "no such node");
    if (object->spec.role != n->role() || (n->role() == NodeRole::kManager) != (n->manager() != nullptr))
      return name(*n) + " should be a " + std::string(name_of(object->spec.role));
    if (n->role() == NodeRole::kManager) managers.insert(n->raft_id());
    if (object->raft_id != n->raft_id()) return name(*n) + " has a different Raft ID than the store";
  }
  std::set<raft::Id> voters;
  for (const auto& s : world_.leader()->manager()->replica().configuration()) {
    voters.insert(s.id);
    if (s.role != raft::Role::kVoter) return s.address + " has no vote yet";
    if (!managers.contains(s.id)) return s.address + " is in the Raft group but is not a manager";
  }
  return voters.size() == managers.size() ? "" : "a manager is not in the Raft group";
}

// Checks that the root rotation has finished and that every node has a valid certificate from the current
// root.
std::string ConvergenceChecker::check_certificates() {
  const ClusterSettings& cluster = raft_.store_checker().store().cluster;
  if (!cluster.next_ca_certificate.empty() || !cluster.previous_ca_certificate.empty()) {
    std::string nodes;
    for (const auto& [id, n] : raft_.store_checker().store().nodes)
      nodes += "; " + n.description.hostname + " trusts " + n.description.trusted_fingerprints +
               ", has a certificate from " + n.description.issuer_fingerprint;
    return "the root CA rotation has not finished" + nodes;
  }
  const auto root = SimCertificate::read(cluster.ca_certificate);
  for (const auto& n : world_.nodes) {
    if (!n->is_member()) continue;
    if (!n->process) return name(*n) + " is down";
    const auto& identity = n->process->transport.identity();
    if (!identity || identity->own.issuer != root->key || identity->trusted_cas.size() != 1)
      return name(*n) + " does not use only the current root CA";
    if (identity->own.expires <= n->process->loop.wall_now()) return name(*n) + "'s certificate has expired";
    if (identity->own.role != name_of(n->role())) return name(*n) + " has a certificate for another role";
  }
  return {};
}

// Checks that a job whose process succeeds has completed.
static std::string check_job(const Store& store, const Service& job) {
  const ServiceSpec& spec = job.spec;
  if (!spec.task.container.image.starts_with("batch") ||
      spec.task.restart.condition == RestartCondition::kNone || spec.task.restart.max_attempts > 0)
    return {};
  if (has_schedule(spec)) return {};  // The next run may have started.
  uint64_t expected = spec.total_completions;
  const auto is_eligible = [&](const auto& n) {
    return n.second.spec.availability == Availability::kActive && satisfies_constraints(spec.task, n.second);
  };
  const auto nodes = static_cast<uint64_t>(std::ranges::count_if(store.nodes, is_eligible));
  if (spec.mode == ServiceMode::kGlobalJob) expected = nodes;
  const uint64_t done = job_progress(store, job).completed;
  return nodes == 0 || done >= expected ? ""
                                        : "job " + spec.name + " has completed " + std::to_string(done) +
                                              " times of " + std::to_string(expected);
}

static std::string check_service(const Store& store, const Service& s) {
  if (is_job(s.spec.mode)) return check_job(store, s);
  if (is_starved_of_devices(store, s)) return {};
  const bool updating = s.update && (s.update->state == UpdateState::kUpdating ||
                                     s.update->state == UpdateState::kRollbackStarted);
  const auto is_eligible = [&](const auto& n) {
    return n.second.spec.availability == Availability::kActive &&
           satisfies_constraints(s.spec.task, n.second);
  };
  const bool unschedulable =
      s.spec.mode == ServiceMode::kReplicated && std::ranges::none_of(store.nodes, is_eligible);
  // Only constraints and devices can block an update here.
  if (is_waiting_for_node(s) && (unschedulable || !s.spec.task.devices.empty())) return {};
  if (updating && !unschedulable) return "service " + s.spec.name + " is still " + s.update->state.name();
  if (!runs_indefinitely(s.spec)) return {};
  if (unschedulable) {  // No node satisfies the constraints any more.
    for (const auto& [id, t] : store.tasks)
      if (t.service_id == s.meta.id && t.desired_state <= TaskState::kRunning &&
          t.spec_version == s.spec_version &&
          (t.status.state > TaskState::kPending || t.status.wait_reason == WaitReason::kNone))
        return "task " + id + " of " + s.spec.name + " is " + std::string(name_of(t.status.state)) +
               " where no node may run it";
    return {};
  }
  const bool is_paused = s.update && (s.update->state == UpdateState::kPaused ||
                                      s.update->state == UpdateState::kRollbackPaused);
  std::map<std::string, int> running;
  for (const auto& [id, t] : store.tasks)
    if (t.service_id == s.meta.id && t.desired_state <= TaskState::kRunning) {
      if (t.status.state != TaskState::kRunning && !is_paused)
        return "task " + id + " of " + s.spec.name + "." + std::to_string(t.slot) + " is " +
               std::string(name_of(t.status.state)) + ": " + t.status.error;
      if (t.status.state == TaskState::kRunning && !t.status.healthy)
        return "task " + id + " of " + s.spec.name + " is not healthy";
      if (t.spec_version != s.spec_version && !is_paused)
        return "task " + id + " of " + s.spec.name + " has an old version";
      ++running[t.slot ? std::to_string(t.slot) : t.node_id];
    }
  if (is_paused) return {};
  size_t expected = desired_replicas(s);
  if (s.spec.mode == ServiceMode::kGlobal) {
    expected = 0;
    for (const auto& [id, n] : store.nodes)
      expected += n.spec.availability == Availability::kActive && satisfies_placement(s.spec.task, n);
  }
  if (running.size() != expected)
    return "service " + s.spec.name + " runs in " + std::to_string(running.size()) + " slots of " +
           std::to_string(expected);
  for (const auto& [slot, count] : running)
    if (count != 1) return "slot " + slot + " of " + s.spec.name + " has " + std::to_string(count) + " tasks";
  return {};
}

// Checks that the containers on every machine match the store.
static std::string check_containers(SimWorld& world, const Store& store) {
  std::map<std::pair<std::string, std::string>, std::string> holder;
  for (const auto& n : world.nodes)
    for (const auto& [id, c] : n->machine->containers) {
      const ClusterTask* t = store.task(c.task_id);
      if (!t)
        return "container " + id + " on " + name(*n) + " belongs to a removed task" +
               (c.running ? ", and runs" : "");
      if (t->node_id != n->node_id()) return "container " + id + " is on the wrong node";
      const Service* s = store.service(t->service_id);
      if (!c.running || (s && !runs_indefinitely(s->spec))) continue;
      if (t->desired_state > TaskState::kRunning)
        return "container " + id + " on " + name(*n) + " still runs, its task should be " +
               std::string(name_of(t->desired_state));
      const std::string slot = t->slot ? std::to_string(t->slot) : t->node_id;
      const auto [it, inserted] = holder.try_emplace({t->service_id, slot}, id);
      if (!inserted)
        return "two containers run for slot " + slot + " of " + t->service_name + ": " + it->second +
               " and " + id;
    }
  for (const auto& [id, t] : store.tasks) {
    const Service* s = store.service(t.service_id);
    if (t.status.state != TaskState::kRunning || !s || !runs_indefinitely(s->spec)) continue;
    bool found = false;
    for (const auto& n : world.nodes)
      if (n->node_id() == t.node_id)
        if (auto it = n->machine->containers.find("c-" + id); it != n->machine->containers.end())
          found = it->second.running;
    if (!found)
      return "task " + id + " of " + t.service_name + " is reported as running but has no running container";
  }
  return {};
}

std::string ConvergenceChecker::find_problem() {
  if (auto reason = check_managers(); !reason.empty()) return reason;
  SimWorld& world = world_;
  const Store& store = raft_.store_checker().store();
  if (auto reason = check_members(); !reason.empty()) return reason;
  if (auto reason = check_certificates(); !reason.empty()) return reason;
  for (const auto& [id, s] : store.services)
    if (auto reason = check_service(store, s); !reason.empty()) return reason;
  for (const auto& [id, t] : store.tasks)
    if (!store.service(t.service_id))
      return "task " + id + " belongs to service " + t.service_name + ", which is gone";
  if (auto reason = check_containers(world, store); !reason.empty()) return reason;
  bool has_unstable_service = false;
  for (const auto& [id, s] : store.services) has_unstable_service |= !runs_indefinitely(s.spec);
  if (has_unstable_service) return {};
  SimEntropy entropy(Random(world.seed));
  const Command pending = reconcile(store, world.leader()->process->loop.wall_now(), entropy,
                                    {[](const ClusterTask&) { return true; }})
                              .command;
  if (!pending.empty())
    return "reconcile still wants " + std::to_string(pending.changes.size()) +
           " changes: " + encode(pending).substr(0, 400);
  return {};
}

std::string describe(SimWorld& world, const Store& store) {
  std::string out;
  for (const auto& [id, n] : store.nodes)
    out += "node " + id + " " + n.description.hostname + ": " + std::string(name_of(n.state)) + ", " +
           std::string(name_of(n.spec.availability)) + ", " + std::string(name_of(n.spec.role)) +
           (n.raft_id ? " " + n.manager_address : "") + "\n";
  const auto time = [](WallTime t) { return rfc3339(t).substr(11, 12); };
  for (const auto& [id, s] : store.services) {
    out += "service " + s.spec.name + " " + id + ": image " + s.spec.task.container.image + ", replicas " +
           std::to_string(s.spec.replicas) + (s.spec.mode == ServiceMode::kGlobal ? ", global" : "") +
           ", version " + std::to_string(s.spec_version);
    const UpdateConfig u = effective_update_config(s);
    if (s.update)
      out += ", " + s.update->state.name() + " since " + time(s.update->started) + " (" + s.update->message +
             ")";
    out += ", width " + std::to_string(u.parallelism) + " delay " + std::to_string(u.delay / 1'000'000'000) +
           " monitor " + std::to_string(u.monitor / 1'000'000'000) + " " + u.order.name() + " on failure " +
           u.failure_action.name() + "; restart " + s.spec.task.restart.condition.name() + "\n";
    for (const auto& [task_id, t] : store.tasks) {
      if (t.service_id != id) continue;
      const Node* node = store.node(t.node_id);
      out += "  task " + task_id + " slot " + std::to_string(t.slot) + " on " +
             (node                ? node->description.hostname
              : t.node_id.empty() ? "-"
                                  : t.node_id) +
             ": " + std::string(name_of(t.status.state)) + (t.status.healthy ? "" : ", not healthy") +
             ", wanted " + std::string(name_of(t.desired_state)) + (t.serving ? "" : ", not serving") +
             ", version " + std::to_string(t.spec_version) + ", created " + time(t.meta.created) +
             ", status " + time(t.status.time) + ", not before " + time(t.not_before) + ", written " +
             std::to_string(t.meta.version) + " " + t.status.error + "\n";
    }
  }
  for (const auto& n : world.nodes) {
    out += name(*n) + " clock " + std::to_string(n->wall_offset / 1ms) + " ms, tables of " +
           (n->machine->tables ? std::to_string(n->machine->tables->index) : "nothing") + ", containers:";
    for (const auto& [id, c] : n->machine->containers)
      out += " " + id.substr(2) + (c.running ? (c.healthy ? "" : "(unhealthy)") : "(ended)");
    out += "\n";
  }
  return out;
}

}  // namespace panal::sim
