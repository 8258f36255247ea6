// An in-memory cluster for unit tests, with a store, a clock, seeded entropy and fake agents. Nothing runs by
// itself: reconcile_once() is one pass of the leader, step_agents() is one report from every agent, and
// settle() repeats both until the cluster converges.
#pragma once
#include <doctest/doctest.h>

#include <memory>

#include "swarm/allocator/allocator.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/planner.h"
#include "swarm/policy/policy_runner.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/testing/fake_agent_test.h"
#include "swarm/testing/seeded_entropy_test.h"
#include "swarm/testing/status_texts_test.h"

namespace panal::test {

class Cluster {
 public:
  explicit Cluster(uint64_t seed = 1) : random(seed) { store.cluster.meta.id = "cluster"; }

  Store store;
  SeededEntropy random;
  WallTime now{1'800'000'000s};
  // Selects the tasks that fail when they start or run.
  std::function<bool(const ClusterTask&)> should_fail = [](const ClusterTask&) { return false; };
  // Selects the tasks that exit successfully once they run.
  std::function<bool(const ClusterTask&)> should_complete = [](const ClusterTask&) { return false; };
  // Called after every write to the store.
  std::function<void(const Store& before)> on_write = [](const Store&) {};
  PolicyState policy_state;
  // The agents have acknowledged the endpoint tables up to this index.
  uint64_t acknowledged_index = 0;
  // Whether the next node of a task has the image. If this is unset, images are not prefetched.
  std::function<bool(const ClusterTask&)> is_image_prefetched;
  std::function<std::string(const ClusterTask&)> prefetch_error;
  const ReportedFacts* facts = nullptr;

  AgentProgress agent_progress() {
    return {[this](const ClusterTask& task) {
              return task.meta.version <= acknowledged_index || now - task.meta.updated > 5s;
            },
            is_image_prefetched, nullptr, prefetch_error, facts};
  }
  // Plans incrementally, and fails the test if a new planner would produce a different plan.
  Plan make_plan() {
    SeededEntropy same_entropy = random;
    if (!planner_.planner) {
      planner_.planner = std::make_unique<Planner>(store);
      planner_.planner->watch(store);
    }
    Plan plan = planner_.planner->plan(now, random, agent_progress());
    const Plan from_scratch = reconcile(store, now, same_entropy, agent_progress());
    if (encode(plan.command) != encode(from_scratch.command))
      FAIL("the incremental plan is " << encode(plan.command) << "\nbut the full plan is "
                                      << encode(from_scratch.command));
    if (plan.deadline != from_scratch.deadline)
      FAIL("the incremental and the full plan have different deadlines");
    check_status_texts(plan.command);
    return plan;
  }
  Command plan() { return make_plan().command; }
  void apply(Command command) {
    const Store before = store;
    command.time = now += 1ms;  // every write has its own timestamp
    REQUIRE(store.apply(store.index + 1, command).has_value());
    on_write(before);
  }
  template <class T>
  void put(Kind kind, T object) {
    Command command;
    command.put(kind, std::move(object));
    apply(std::move(command));
  }
  void remove(Kind kind, const std::string& id) {
    Command command;
    command.remove(kind, id);
    apply(std::move(command));
  }

  Node& add_node(const std::string& id) {
    Node node;
    node.meta.id = id;
    node.spec.name = id;
    node.description.hostname = id;
    node.description.architecture = "x86_64";
    node.state = NodeState::kReady;
    node.description.nano_cpus = 4'000'000'000;
    node.description.memory_bytes = 8LL << 30,
    node.address = "192.0.2." + std::to_string(store.nodes.size() + 1);
    put(Kind::kNode, node);
    return store.nodes[id];
  }
  ServiceSpec make_spec(const std::string& name, uint64_t replicas) {
    ServiceSpec spec;
    spec.name = name;
    spec.replicas = replicas;
    spec.task.container.image = "image:1";
    return spec;
  }
  std::string add_service(ServiceSpec spec) {
    Service service;
    service.meta.id = "service-" + spec.name;
    set_initial_spec(service, std::move(spec), now);
    put(Kind::kService, service);
    return service.meta.id;
  }
  // Does what POST /services/{id}/update does.
  void update(const std::string& id, ServiceSpec spec) {
    Service service = store.services.at(id);
    change_spec(service, std::move(spec), SpecChange::kUpdate, now);
    put(Kind::kService, service);
  }
  void scale(const std::string& id, uint64_t replicas) {
    ServiceSpec next = store.services.at(id).spec;
    next.replicas = replicas;
    update(id, std::move(next));
  }
  void set_history_limit(int64_t tasks) {
    ClusterSettings next = store.cluster;
    next.task_history = tasks;
    put(Kind::kCluster, next);
  }
  void set_availability(const std::string& id, Availability availability) {
    Node node = store.nodes.at(id);
    node.spec.availability = availability;
    put(Kind::kNode, node);
  }
  void set_state(const std::string& id, NodeState state) {
    Node node = store.nodes.at(id);
    node.state = state;
    put(Kind::kNode, node);
  }
  std::string add_network(const std::string& name, const std::string& subnet, bool ingress = false) {
    ClusterNetwork network;
    network.meta.id = "network-" + name;
    network.network.id = network.meta.id;
    network.network.name = name;
    network.network.driver = "overlay";
    network.network.ingress = ingress;
    if (!subnet.empty()) network.network.pools.push_back({subnet, "", ""});
    REQUIRE(choose_overlay_subnet(store, network).has_value());
    put(Kind::kNetwork, network);
    return network.meta.id;
  }

  // Applies one plan. Returns false if it was empty.
  bool reconcile_once() {
    Command command = plan();
    if (command.empty()) return false;
    apply(std::move(command));
    return true;
  }
  // Plans one step of the policies, unless the planner still has work to do.
  Plan plan_policies() {
    if (!make_plan().command.empty()) return {};
    return planner_.planner->plan_policies(now, random, [this](Draft& draft) {
      run_policies(draft, agent_progress(), policy_state, MonoTime(now.time_since_epoch()));
    });
  }
  bool run_policies_once() {
    Command command = plan_policies().command;
    if (command.empty()) return false;
    apply(std::move(command));
    return true;
  }
  // Returns the time at which the leader has work to do, even without a write.
  std::optional<WallTime> next_deadline() {
    const auto deadline = make_plan().deadline, policy_deadline = plan_policies().deadline;
    return deadline && policy_deadline ? std::min(deadline, policy_deadline)
           : deadline                  ? deadline
                                       : policy_deadline;
  }
  // Every agent advances its tasks by up to `steps` states, and acknowledges its endpoint tables.
  bool step_agents(int steps = 1) {
    Command command;
    for (const auto& [id, task] : store.tasks) {
      const Node* node = store.node(task.node_id);
      if (!node || node->state != NodeState::kReady || task.status.state < TaskState::kAssigned ||
          is_terminal(task.status.state))
        continue;
      ClusterTask next = task;
      for (int i = 0; i < steps; ++i) {
        ClusterTask ahead = next;
        if (!advance_task(ahead, should_fail(ahead), should_complete(ahead))) break;
        apply_task_status(next, ahead.status, now);
      }
      if (!(next.status == task.status)) command.put(Kind::kTask, next);
    }
    acknowledged_index = store.index;
    if (command.empty()) return false;
    apply(std::move(command));
    return true;
  }
  // Runs to a fixpoint without advancing the clock. Fails the test if that takes more than `limit` rounds.
  void settle_now(int limit = 200) {
    for (int i = 0; i < limit; ++i) {
      const bool decided = reconcile_once();
      if (!step_agents(8) && !decided && !reconcile_once() && !run_policies_once()) return;
    }
    FAIL("no fixpoint: the plan is never empty");
  }
  // Runs to a fixpoint, advancing the clock from deadline to deadline for at most `limit`.
  void settle(Duration limit = 10min) {
    const WallTime end = now + limit;
    for (int i = 0; i < 3000; ++i) {
      settle_now();
      const auto deadline = next_deadline();
      if (!deadline || *deadline > end) return;
      now = std::max(now, *deadline);
    }
    FAIL("no fixpoint: deadlines never end");
  }

  // Like settle(), but always advances the clock by `time`.
  void advance(Duration time) {
    const WallTime end = now + time;
    settle(time);
    now = std::max(now, end);
    settle(0s);
  }

  std::vector<ClusterTask> tasks(
      const std::string& service_id,
      const std::function<bool(const ClusterTask&)>& filter = [](const ClusterTask&) { return true; }) const {
    std::vector<ClusterTask> out;
    for (const auto& [id, task] : store.tasks)
      if ((service_id.empty() || task.service_id == service_id) && filter(task)) out.push_back(task);
    return out;
  }
  std::string update_state(const std::string& id) const {
    return store.services.at(id).update.value_or(UpdateStatus{}).state.name();
  }
  static bool is_up(const ClusterTask& task) {
    return task.status.state == TaskState::kRunning && task.desired_state == TaskState::kRunning;
  }
  std::vector<ClusterTask> running(const std::string& service_id) const { return tasks(service_id, is_up); }
  size_t count_on(const std::string& node_id, const std::string& service_id = "") const {
    return tasks(service_id,
                 [&](const ClusterTask& task) {
                   return task.node_id == node_id && !is_terminal(task.status.state);
                 })
        .size();
  }

 private:
  struct PlannerSlot {  // a copy of the cluster creates its own planner
    std::unique_ptr<Planner> planner;
    PlannerSlot() = default;
    PlannerSlot(const PlannerSlot&) {}
  } planner_;
};

}  // namespace panal::test
