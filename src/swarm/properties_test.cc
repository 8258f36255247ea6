// Property tests over seeded random clusters. Once faults stop, every cluster must converge to its specs. On
// the way, nothing may be allocated twice, and no state may move backwards.
//
// A failure reports its seed. PANAL_SEED=446 PANAL_SEEDS=446 PANAL_TRACE=1 repeats that seed and prints the
// final state.
#include "network/ipv4.h"
#include "swarm/spec/policies.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;
using test::SeededEntropy;

namespace {

class Trial {
 public:
  explicit Trial(uint64_t seed) : cluster_(seed), rng_(seed * 7919 + 1) {
    cluster_.should_fail = [this](const ClusterTask& t) {
      return faults_ && std::hash<std::string>()(t.meta.id) % 5 == 0;
    };
  }

  // Returns the first violation, or an empty string.
  std::string run() {
    cluster_.set_history_limit(static_cast<int64_t>(rng_.below(6)));
    if (rng_.chance(60)) cluster_.add_network("ingress", "10.0.0.0/24", true);
    cluster_.add_network("front", rng_.chance(50) ? "" : "10.200.0.0/26");
    for (uint64_t i = 0, n = 1 + rng_.below(4); i < n; ++i) add_node();
    for (uint64_t i = 0, n = 1 + rng_.below(3); i < n; ++i) add_service();
    cluster_.on_write = [this](const Store& before) { check_invariants(before); };
    for (int i = 0; i < 14 && failure_.empty(); ++i) {
      apply_random_event();
      for (uint64_t k = rng_.below(6); k > 0 && failure_.empty(); --k)
        rng_.chance(60) ? decide() : cluster_.step_agents(static_cast<int>(1 + rng_.below(8)));
      if (rng_.chance(30)) cluster_.now += Duration(rng_.below(8'000'000'000));
    }
    faults_ = false;
    converge();
    if (failure_.empty()) check_converged();
    if (!failure_.empty() && std::getenv("PANAL_TRACE")) print_state();
    return failure_;
  }

 private:
  void print_state() const {
    for (const auto& [id, s] : cluster_.store.services)
      MESSAGE(s.spec.name << " v" << s.spec_version << " replicas " << s.spec.replicas
                          << (s.spec.mode == ServiceMode::kGlobal ? " global" : "") << " "
                          << effective_update_config(s).order.name() << " "
                          << effective_update_config(s).failure_action.name() << " update "
                          << (s.update ? s.update->state.name() : "none"));
    for (const auto& [id, t] : cluster_.store.tasks)
      MESSAGE(t.service_name << "." << t.slot << " " << id.substr(0, 6) << " on " << t.node_id << " v"
                             << t.spec_version << " " << name_of(t.status.state) << " wanted "
                             << name_of(t.desired_state) << (t.serving ? " serving " : " ")
                             << t.status.error);
  }
  void fail_with(const std::string& message) {
    if (failure_.empty()) failure_ = message;
  }

  bool decide() {
    deciding_ = true;
    const bool changed = cluster_.reconcile_once();
    deciding_ = false;
    return changed;
  }

  // ---- Random events

  void add_node() {
    const std::string id = "node" + std::to_string(++nodes_);
    cluster_.add_node(id);
    Node n = cluster_.store.nodes.at(id);
    n.spec.labels["zone"] = rng_.chance(50) ? "x" : "y";
    cluster_.put(Kind::kNode, n);
  }
  void add_service() {
    ServiceSpec s = cluster_.make_spec("svc" + std::to_string(++services_), rng_.below(6));
    if (rng_.chance(25)) s.mode = ServiceMode::kGlobal;
    if (rng_.chance(25))
      s.task.placement.constraints = {rng_.chance(50) ? "node.labels.zone==x" : "node.labels.zone!=x"};
    if (rng_.chance(20)) s.task.placement.max_replicas = 1 + rng_.below(3);
    if (rng_.chance(20)) s.task.placement.spread = {"node.labels.zone"};
    if (rng_.chance(20)) s.task.reservations.nano_cpus = 1'000'000'000;
    if (rng_.chance(40)) s.task.networks.push_back({"front", {}});
    if (rng_.chance(40)) s.ports.push_back({.target = 80});
    if (rng_.chance(15))
      s.ports.push_back({.mode = PublishMode::kHost, .target = 81, .published = 9000 + services_});
    UpdateConfig u;
    u.parallelism = rng_.below(4);
    u.delay = rng_.chance(30) ? 2'000'000'000 : 0;
    u.order = rng_.chance(40) ? UpdateOrder::kStartFirst : UpdateOrder::kStopFirst;
    u.failure_action = rng_.chance(40) ? FailureAction::kRollback : FailureAction::kContinue;
    if (rng_.chance(70)) {
      s.update = u;
      s.rollback = u;
    }
    if (s.mode == ServiceMode::kReplicated && rng_.chance(40)) s.labels[kRebalanceLabel] = "yes";
    cluster_.add_service(s);
  }
  template <class T>
  std::string random_id(const std::map<std::string, T>& table) {
    auto it = table.begin();
    std::advance(it, static_cast<long>(rng_.below(table.size())));
    return it->first;
  }
  // A manager of release 0.3.0 drops the fields that it does not know from the objects that it writes.
  void rewrite_as_old_manager() {
    auto& c = cluster_;
    if (!c.store.services.empty()) {
      Service s = c.store.services.at(random_id(c.store.services));
      if (s.update) s.update->target_version = s.update->slot_count = s.update->failures = 0;
      c.put(Kind::kService, s);
    }
    if (c.store.tasks.empty()) return;
    ClusterTask t = c.store.tasks.at(random_id(c.store.tasks));
    t.verdict = {};
    t.restarts.clear();
    c.put(Kind::kTask, t);
  }
  void apply_random_event() {
    auto& c = cluster_;
    if (rng_.chance(10)) rewrite_as_old_manager();
    const uint64_t event = rng_.below(10);
    if (event == 0) return add_node();
    if (event == 1 && services_ < 5) return add_service();
    if (event <= 3 && !c.store.services.empty()) return c.scale(random_id(c.store.services), rng_.below(7));
    if (event <= 5 && !c.store.services.empty()) {
      const std::string id = random_id(c.store.services);
      ServiceSpec s = c.store.services.at(id).spec;
      s.task.container.image += "+";
      return c.update(id, s);
    }
    if (event == 6 && !c.store.services.empty() && rng_.chance(40))
      return c.remove(Kind::kService, random_id(c.store.services));
    if (c.store.nodes.empty()) return;
    const std::string node = random_id(c.store.nodes);
    if (event == 7) return c.set_availability(node, static_cast<Availability>(rng_.below(3)));
    if (event == 8) return c.set_state(node, rng_.chance(60) ? NodeState::kReady : NodeState::kDown);
    if (event == 9 && rng_.chance(30)) return c.remove(Kind::kNode, node);
  }
  void converge() {
    auto& c = cluster_;
    for (const auto& id : [&] {
           std::vector<std::string> ids;
           ids.reserve(c.store.nodes.size());
           for (auto& [i, n] : c.store.nodes) ids.push_back(i);
           return ids;
         }())
      if (c.store.nodes.at(id).state == NodeState::kDown && rng_.chance(70))
        c.set_state(id, NodeState::kReady);
    const WallTime end = c.now + 30min;
    for (int i = 0; failure_.empty(); ++i) {
      const bool decided = decide(), acted = c.step_agents(8);
      if (!decided && !acted && c.run_policies_once()) continue;
      if (i > 1500) return fail_with("the cluster never converges");
      if (decided || acted) continue;
      if (!c.plan().empty()) continue;
      const auto deadline = c.next_deadline();
      if (!deadline) break;
      if (*deadline > end) return fail_with("deadlines never end");
      check_idle_until(*deadline);
      c.now = std::max(c.now, *deadline);
    }
    check_idle_until(c.now + 60min);
  }
  Command plan_from_scratch() {
    return reconcile(cluster_.store, cluster_.now, cluster_.random, cluster_.agent_progress()).command;
  }
  // The plan must stay empty until the next deadline.
  void check_idle_until(WallTime deadline) {
    const WallTime now = cluster_.now;
    cluster_.now = now + (deadline - now) / 2;
    if (cluster_.now > now && cluster_.now < deadline && !plan_from_scratch().empty())
      fail_with("something to do before the next deadline");
    cluster_.now = now;
  }

  // ---- Invariants

  bool is_live(const ClusterTask& t) const {
    const Node* n = cluster_.store.node(t.node_id);
    return !is_terminal(t.status.state) && t.desired_state <= TaskState::kRunning &&
           (t.node_id.empty() || (n && n->state != NodeState::kDown));
  }
  bool can_stay(const ClusterTask& t, const Node& n) const {
    return n.spec.availability != Availability::kDrain && satisfies_constraints(t.spec, n);
  }

  void check_invariants(const Store& before) {
    const Store& s = cluster_.store;
    if (deciding_) check_one_task_per_slot(before, s);
    std::set<std::string> addresses;
    const auto take = [&](const std::string& network, const std::string& address) {
      if (!addresses.insert(network + " " + address.substr(0, address.find('/'))).second)
        fail_with("address " + address + " given twice");
    };
    for (const auto& [id, t] : s.tasks) {
      if (!is_terminal(t.status.state))
        for (const auto& a : t.networks) take(a.network_id, a.address);
      if (const ClusterTask* old = before.task(id)) {
        if (t.status.state < old->status.state) fail_with("a state moved back");
        if (t.desired_state < old->desired_state) fail_with("a desired state moved back");
        if (!old->node_id.empty() && t.node_id != old->node_id) fail_with("a task changed its node");
        if (t.networks.size() < old->networks.size()) fail_with("a task lost an address");
      }
    }
    std::set<std::pair<std::string, uint32_t>> ports;
    for (const auto& [id, service] : s.services) {
      for (const auto& v : service.vips) take(v.network_id, v.address);
      for (const auto& p : service.ports)
        if (p.published && !ports.insert({p.protocol, p.published}).second) fail_with("port given twice");
      if (const Service* old = before.service(id))
        for (const auto& v : old->vips)
          for (const auto& w : service.vips)
            if (v.network_id == w.network_id && v.address != w.address)
              fail_with("a virtual address changed");
    }
    for (const auto& [id, n] : s.nodes)
      if (!n.mesh_address.empty()) take("network-ingress", n.mesh_address);
    check_reservations(s);
  }
  // A returning node may bring back a second task, but a plan must never create one.
  void check_one_task_per_slot(const Store& before, const Store& after) {
    const auto count = [this](const Store& s) {
      std::map<std::string, size_t> good;
      for (const auto& [id, t] : s.tasks) {
        const Service* service = s.service(t.service_id);
        const Node* n = s.node(t.node_id);
        if (service && is_live(t) && t.serving && t.replaces.empty() &&
            t.spec_version == service->spec_version && (!n || can_stay(t, *n)))
          ++good[t.service_id + "/" + (t.slot ? std::to_string(t.slot) : t.node_id)];
      }
      return good;
    };
    auto old = count(before);
    for (const auto& [slot, n] : count(after))
      if (n > 1 && n > old[slot]) fail_with("two live good tasks in a slot");
  }
  void check_reservations(const Store& s) {
    std::map<std::string, int64_t> cpus;
    for (const auto& [id, t] : s.tasks)
      if (!t.node_id.empty() && t.status.state >= TaskState::kAssigned && !is_terminal(t.status.state))
        cpus[t.node_id] += t.spec.reservations.nano_cpus;
    for (const auto& [id, used] : cpus)
      if (const Node* n = s.node(id); n && used > n->description.nano_cpus)
        fail_with("reservations overdrawn");
  }

  void check_converged() {
    const auto& s = cluster_.store;
    for (const auto& [id, t] : s.tasks) {
      const Node* n = s.node(t.node_id);
      if (!s.service(t.service_id) && n && n->state == NodeState::kReady)
        fail_with("a task of a removed service stays");
      if (n && n->state == NodeState::kReady && n->spec.availability == Availability::kDrain &&
          !is_terminal(t.status.state))
        fail_with("a drained node runs a task");
      if (Cluster::is_up(t) && is_live(t) && !t.serving) fail_with("a task runs and never serves");
    }
    for (const auto& [id, service] : s.services) check_service_converged(service);
  }
  void check_service_converged(const Service& service) {
    const auto& s = cluster_.store;
    std::map<std::string, size_t> slots, running;
    size_t waiting = 0, old = 0;
    const bool paused = is_rollout_paused(service);
    for (const auto& t : cluster_.tasks(service.meta.id)) {
      if (!is_live(t)) continue;
      const std::string slot = t.slot ? std::to_string(t.slot) : t.node_id;
      ++slots[slot];
      const Node* n = s.node(t.node_id);
      const bool is_frozen = !t.slot && n && n->spec.availability == Availability::kPause;
      old += t.spec_version != service.spec_version && !is_frozen;
      if (t.status.state == TaskState::kRunning)
        ++running[slot];
      else if (!t.status.error.empty())
        ++waiting;
      else
        fail_with("a task waits without a reason in state " + std::string(name_of(t.status.state)));
    }
    // An update may be blocked by a pending task, or by one that it knows would stay pending.
    waiting += service.update && service.update->wait.reason == WaitReason::kNoNode;
    if (old > 0 && waiting == 0 && !paused) fail_with("an old task is left");
    for (const auto& [slot, n] : running)
      if (n > 1 && waiting == 0) fail_with("a slot has two running tasks at rest");
    for (const auto& [slot, n] : slots)
      if (n > 2) fail_with("more and more tasks wait in a slot");
    size_t desired = service.spec.replicas;
    if (service.spec.mode == ServiceMode::kGlobal) {
      desired = 0;
      for (const auto& [id, n] : s.nodes)
        desired += is_schedulable(n) && satisfies_constraints(service.spec.task, n);
      if (slots.size() < desired) fail_with("a node misses its global task");
    } else if (slots.size() != desired && !paused) {
      fail_with("wrong count of replicas");
    }
    if (service.update && waiting == 0 &&
        (service.update->state == UpdateState::kUpdating ||
         service.update->state == UpdateState::kRollbackStarted))
      fail_with("an update never ends");
  }

  Cluster cluster_;
  SeededEntropy rng_;
  bool faults_ = true, deciding_ = false;
  uint32_t nodes_ = 0, services_ = 0;
  std::string failure_;
};

}  // namespace

TEST_CASE("random clusters converge to their specs, and nothing is allocated twice") {
  std::map<std::string, std::vector<uint64_t>> failures;
  const uint64_t seeds = test::seed_count(300);
  const char* first_seed = std::getenv("PANAL_SEED");
  for (uint64_t seed = first_seed ? std::strtoull(first_seed, nullptr, 10) : 1; seed <= seeds; ++seed)
    if (const std::string failure = Trial(seed).run(); !failure.empty()) failures[failure].push_back(seed);
  for (const auto& [message, failed_seeds] : failures)
    CHECK_MESSAGE(failed_seeds.empty(), message << ": " << failed_seeds.size() << " of " << seeds
                                                << " seeds, first " << failed_seeds.front());
}

}  // namespace panal
