// A cluster on a table for tests: a store, a clock, an entropy from a seed, and agents that move tasks on as
// a real worker would. Nothing runs by itself: decide() is one pass of the leader, act() one report of every
// agent, settle() both until nothing moves.
#pragma once
#include <doctest/doctest.h>

#include "swarm/allocator/allocator.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/planner.h"
#include "swarm/policy/policy_runner.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/testing/fake_agent_test.h"
#include "swarm/testing/seeded_entropy_test.h"

namespace panal::test {

class Cluster {
 public:
  explicit Cluster(uint64_t seed = 1) : random(seed) { store.cluster.meta.id = "cluster"; }

  Store store;
  SeededEntropy random;
  WallTime now{1'800'000'000s};
  /// Which tasks break when they should come up.
  std::function<bool(const ClusterTask&)> breaks = [](const ClusterTask&) { return false; };
  /// Which tasks end well once they run.
  std::function<bool(const ClusterTask&)> ends = [](const ClusterTask&) { return false; };
  /// Called after every change of the store.
  std::function<void(const Store& before)> check = [](const Store&) {};
  Findings findings;
  /// Nodes have the tables of this index.
  uint64_t tables_at = 0;
  /// Whether a single replica's next node has its image; without it nobody fetches ahead.
  std::function<bool(const ClusterTask&)> next_has_image;

  Situation situation() {
    return {[this](const ClusterTask& t) { return t.meta.version <= tables_at || now - t.meta.updated > 5s; },
            next_has_image};
  }
  /// By a planner that has followed every write. One made anew from the store has the same plan.
  Plan look() {
    SeededEntropy same = random;
    if (!own_.planner) {
      own_.planner = std::make_unique<Planner>(store);
      own_.planner->follow(store);
    }
    Plan plan = own_.planner->plan(now, random, situation());
    const Plan anew = reconcile(store, now, same, situation());
    if (encode(plan.command) != encode(anew.command))
      FAIL("the planner's plan is " << encode(plan.command) << "\nmade anew it is " << encode(anew.command));
    if (plan.due != anew.due) FAIL("the planner's next moment is another than made anew");
    return plan;
  }
  Command plan() { return look().command; }
  void apply(Command command) {
    const Store before = store;
    command.time = now += 1ms;  // no two writes at one time
    REQUIRE(store.apply(store.index + 1, command).has_value());
    check(before);
  }
  template <class T>
  void put(Kind kind, T object) {
    Command c;
    c.put(kind, std::move(object));
    apply(std::move(c));
  }
  void remove(Kind kind, const std::string& id) {
    Command c;
    c.remove(kind, id);
    apply(std::move(c));
  }

  Node& node(const std::string& id) {
    Node n;
    n.meta.id = id, n.spec.name = id, n.description.hostname = id, n.description.architecture = "x86_64",
    n.state = NodeState::kReady;
    n.description.nano_cpus = 4'000'000'000, n.description.memory_bytes = 8ll << 30,
    n.address = "192.0.2." + std::to_string(store.nodes.size() + 1);
    put(Kind::kNode, n);
    return store.nodes[id];
  }
  ServiceSpec spec(const std::string& name, uint64_t replicas) {
    ServiceSpec s;
    s.name = name, s.replicas = replicas, s.task.container.image = "image:1";
    return s;
  }
  std::string service(ServiceSpec spec) {
    Service s;
    s.meta.id = "service-" + spec.name;
    take_first_spec(s, std::move(spec), now);
    put(Kind::kService, s);
    return s.meta.id;
  }
  /// What the API does on POST /services/ID/update.
  void update(const std::string& id, ServiceSpec spec) {
    Service s = store.services.at(id);
    change_spec(s, std::move(spec), false, now);
    put(Kind::kService, s);
  }
  void scale(const std::string& id, uint64_t replicas) {
    ServiceSpec next = store.services.at(id).spec;
    next.replicas = replicas;
    update(id, std::move(next));
  }
  void keep_history(int64_t tasks) {
    ClusterSettings next = store.cluster;
    next.task_history = tasks;
    put(Kind::kCluster, next);
  }
  void available(const std::string& id, Availability a) {
    Node n = store.nodes.at(id);
    n.spec.availability = a;
    put(Kind::kNode, n);
  }
  void state(const std::string& id, NodeState s) {
    Node n = store.nodes.at(id);
    n.state = s;
    put(Kind::kNode, n);
  }
  std::string network(const std::string& name, const std::string& subnet, bool ingress = false) {
    ClusterNetwork n;
    n.meta.id = "network-" + name, n.network.id = n.meta.id, n.network.name = name,
    n.network.driver = "overlay", n.network.ingress = ingress;
    if (!subnet.empty()) n.network.pools.push_back({subnet, "", ""});
    REQUIRE(choose_overlay_subnet(store, n).has_value());
    put(Kind::kNetwork, n);
    return n.meta.id;
  }

  /// One pass of the leader; false when there was nothing to do.
  bool decide() {
    Command c = plan();
    if (c.empty()) return false;
    apply(std::move(c));
    return true;
  }
  /// What services ask for by labels, once there is nothing else to do.
  Plan further() {
    if (!look().command.empty()) return {};
    return own_.planner->further(now, random, [this](Draft& draft) {
      take_steps(draft, situation(), findings, MonoTime(now.time_since_epoch()));
    });
  }
  bool take_step() {
    Command c = further().command;
    if (c.empty()) return false;
    apply(std::move(c));
    return true;
  }
  /// When time alone gives the leader something to do.
  std::optional<WallTime> next_due() {
    const auto due = look().due, later = further().due;
    return due && later ? std::min(due, later) : due ? due : later;
  }
  /// Every agent takes its tasks one step further (all the way with `stride`) and acknowledges its tables.
  bool act(int stride = 1) {
    Command c;
    for (const auto& [id, t] : store.tasks) {
      const Node* n = store.node(t.node_id);
      if (!n || n->state != NodeState::kReady || t.status.state < TaskState::kAssigned ||
          terminal(t.status.state))
        continue;
      ClusterTask next = t;
      for (int i = 0; i < stride; ++i) {
        ClusterTask ahead = next;
        if (!advance(ahead, breaks(ahead), ends(ahead))) break;
        note_status(next, ahead.status, now);
      }
      if (!(next.status == t.status)) c.put(Kind::kTask, next);
    }
    tables_at = store.index;
    if (c.empty()) return false;
    apply(std::move(c));
    return true;
  }
  /// Until nothing moves at this moment. Fails when that takes more than `limit` rounds.
  void settle_now(int limit = 200) {
    for (int i = 0; i < limit; ++i) {
      const bool decided = decide();
      if (!act(8) && !decided && !decide() && !take_step()) return;
    }
    FAIL("no fixpoint: the plan is never empty");
  }
  /// As above, and time runs to each deadline until `limit` passed or no deadline is left.
  void settle(Duration limit = 10min) {
    const WallTime end = now + limit;
    for (int i = 0; i < 3000; ++i) {
      settle_now();
      const auto due = next_due();
      if (!due || *due > end) return;
      now = std::max(now, *due);
    }
    FAIL("no fixpoint: deadlines never end");
  }

  /// As above, until so much time has passed.
  void pass(Duration time) {
    const WallTime end = now + time;
    settle(time);
    now = std::max(now, end);
    settle(0s);
  }

  std::vector<ClusterTask> tasks(
      const std::string& service,
      const std::function<bool(const ClusterTask&)>& keep = [](const ClusterTask&) { return true; }) const {
    std::vector<ClusterTask> out;
    for (const auto& [id, t] : store.tasks)
      if ((service.empty() || t.service_id == service) && keep(t)) out.push_back(t);
    return out;
  }
  std::string update_state(const std::string& id) const {
    return store.services.at(id).update.value_or(UpdateStatus{}).state;
  }
  static bool up(const ClusterTask& t) {
    return t.status.state == TaskState::kRunning && t.desired == TaskState::kRunning;
  }
  std::vector<ClusterTask> running(const std::string& service) const { return tasks(service, up); }
  size_t on(const std::string& node, const std::string& service = "") const {
    return tasks(service,
                 [&](const ClusterTask& t) { return t.node_id == node && !terminal(t.status.state); })
        .size();
  }

 private:
  struct Own {  // a copy of the cluster makes its own
    std::unique_ptr<Planner> planner;
    Own() = default;
    Own(const Own&) {}
  } own_;
};

}  // namespace panal::test
