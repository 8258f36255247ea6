// Checks the planner's shortcuts. After each random event, Cluster::make_plan() compares the incremental
// planner with a new one, and each scheduling decision is compared with an exhaustive search.
#include "swarm/planner.h"

#include "swarm/scheduler/constraint.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;
using test::SeededEntropy;

namespace {

// A reference scheduler that ranks every node.
std::string choose_node_exhaustively(const Store& store, const ClusterTask& task, WallTime now) {
  using Rank = std::tuple<size_t, std::vector<size_t>, size_t, size_t, std::string>;
  std::map<std::string, std::vector<const ClusterTask*>> placed;
  std::map<std::string, size_t> failures, branches;
  const auto service_tasks_on = [&](const std::string& node_id) {
    return static_cast<size_t>(std::ranges::count_if(placed[node_id], [&](const ClusterTask* other) {
      return other->service_id == task.service_id && other->desired_state <= TaskState::kRunning;
    }));
  };
  const auto paths = [&](const Node& n) {
    std::vector<std::string> out;
    out.reserve(task.spec.placement.spread.size());
    for (const auto& key : task.spec.placement.spread)
      out.push_back((out.empty() ? "" : out.back()) + "/" + node_attribute(key, n));
    return out;
  };
  for (const auto& [id, other] : store.tasks) {
    if (is_placed(other)) placed[other.node_id].push_back(&other);
    const bool failed =
        other.status.state == TaskState::kFailed || other.status.state == TaskState::kRejected;
    if (other.service_id == task.service_id && failed && !has_elapsed(now, other.status.time, 5min))
      ++failures[other.node_id];
  }
  for (const auto& [id, n] : store.nodes)
    for (const auto& path : paths(n)) branches[path] += service_tasks_on(id);
  std::optional<Rank> best;
  for (const auto& [id, n] : store.nodes) {
    int64_t cpus = task.spec.reservations.nano_cpus;
    std::set<uint64_t> slots;
    size_t desired_tasks = 0;
    bool port_taken = false;
    for (const auto* other : placed[id]) {
      cpus += other->spec.reservations.nano_cpus;
      desired_tasks += other->desired_state <= TaskState::kRunning;
      if (other->service_id == task.service_id && other->slot != task.slot &&
          other->desired_state != TaskState::kRemove)
        slots.insert(other->slot);
      for (const auto& other_port : other->ports)
        for (const auto& port : task.ports)
          port_taken |= port.mode == PublishMode::kHost && other_port.mode == PublishMode::kHost &&
                        port.published == other_port.published;
    }
    const uint64_t max_replicas = task.spec.placement.max_replicas;
    if (!is_schedulable(n) || !satisfies_placement(task.spec, n) || port_taken ||
        (max_replicas > 0 && slots.size() >= max_replicas) ||
        (task.spec.reservations.nano_cpus > 0 && cpus > n.description.nano_cpus))
      continue;
    std::vector<size_t> branch_counts;
    for (const auto& path : paths(n)) branch_counts.push_back(branches[path]);
    Rank rank{failures[id] < 5 ? 0 : failures[id], branch_counts, service_tasks_on(id), desired_tasks, id};
    if (!best || rank < *best) best = std::move(rank);
  }
  return best ? std::get<std::string>(*best) : "";
}

class RandomScenario {
 public:
  explicit RandomScenario(uint64_t seed) : cluster_(seed), rng_(seed * 104'729 + 7) {
    cluster_.should_fail = [](const ClusterTask& task) {
      return std::hash<std::string>()(task.meta.id) % 5 == 0;
    };
    cluster_.should_complete = [](const ClusterTask& task) { return task.belongs_to_job; };
  }

  void run() {
    for (int i = 0; i < 3; ++i) add_node();
    for (int i = 0; i < 60; ++i) {
      apply_random_event();
      if (rng_.chance(60)) decide();
      if (rng_.chance(50)) cluster_.step_agents(static_cast<int>(1 + rng_.below(8)));
      if (rng_.chance(25)) cluster_.now += Duration(rng_.below(12'000'000'000));
      if (rng_.chance(3)) cluster_.now -= Duration(rng_.below(40'000'000'000));
      if (rng_.chance(20)) (void)cluster_.make_plan();  // a plan that is never applied
    }
    for (int i = 0; i < 40; ++i) {
      decide();
      cluster_.step_agents(8);
      if (const auto due = cluster_.make_plan().deadline) cluster_.now = std::max(cluster_.now, *due);
    }
  }
  size_t compared() const { return compared_; }

 private:
  void decide() {
    Plan plan = cluster_.make_plan();
    if (plan.command.empty()) return;
    compare_choice(plan.command);
    cluster_.apply(std::move(plan.command));
  }

  // If the plan assigns exactly one task, checks its node against the state after all other changes.
  void compare_choice(Command command) {
    Change* placed = nullptr;
    for (auto& c : command.changes) {
      if (c.kind != Kind::kTask || !c.object) continue;
      const auto& task = std::get<ClusterTask>(*c.object);
      const ClusterTask* before = cluster_.store.task(c.id);
      if (is_attachment(task) || !is_placed(task) || (before && is_placed(*before))) continue;
      if (placed || task.slot == 0) return;
      placed = &c;
    }
    if (!placed) return;
    auto& task = std::get<ClusterTask>(*placed->object);
    const std::string chosen = std::exchange(task.node_id, "");
    task.status.state = TaskState::kPending;
    Store store = cluster_.store;
    REQUIRE(store.apply(store.index + 1, command).has_value());
    CHECK(choose_node_exhaustively(store, store.tasks.at(placed->id), cluster_.now) == chosen);
    ++compared_;
  }

  template <class T>
  std::string random_id(const std::map<std::string, T>& table) {
    auto it = table.begin();
    std::advance(it, static_cast<long>(rng_.below(table.size())));
    return it->first;
  }
  void add_node() {
    const std::string id = "node" + std::to_string(++nodes_);
    cluster_.add_node(id);
    change_node(id);
  }
  void change_node(const std::string& id) {
    Node n = cluster_.store.nodes.at(id);
    n.spec.labels["zone"] = rng_.chance(50) ? "x" : "y";
    if (rng_.chance(30)) n.description.nano_cpus = static_cast<int64_t>(1 + rng_.below(4)) * 1'000'000'000;
    if (rng_.chance(20)) n.reachable = !n.reachable;
    cluster_.put(Kind::kNode, n);
  }
  ServiceSpec random_spec(const std::string& name) {
    ServiceSpec spec = cluster_.make_spec(name, rng_.below(6));
    if (rng_.chance(20)) spec.mode = ServiceMode::kGlobal;
    if (rng_.chance(10)) spec.mode = rng_.chance(50) ? ServiceMode::kReplicatedJob : ServiceMode::kGlobalJob;
    spec.total_completions = 1 + rng_.below(4);
    spec.max_concurrent = 1 + rng_.below(2);
    if (rng_.chance(25)) spec.task.placement.constraints = {"node.labels.zone==x"};
    if (rng_.chance(20)) spec.task.placement.max_replicas = 1 + rng_.below(2);
    if (rng_.chance(25)) spec.task.placement.spread = {"node.labels.zone", "node.hostname"};
    if (rng_.chance(30)) spec.task.reservations.nano_cpus = 1'000'000'000;
    for (const char* network : {"tiny", "front"})
      if (rng_.chance(35)) spec.task.networks.push_back({network, {}});
    // Published ports may conflict, as they do when two users write at the same time.
    if (rng_.chance(40))
      spec.ports.push_back({.target = 80, .published = rng_.chance(30) ? kFirstIngressPort + nodes_ % 3 : 0});
    if (rng_.chance(15)) spec.ports.push_back({.mode = PublishMode::kHost, .target = 81, .published = 9000});
    spec.update =
        UpdateConfig{.parallelism = rng_.below(3),
                     .failure_action = rng_.chance(50) ? FailureAction::kRollback : FailureAction::kContinue,
                     .order = rng_.chance(40) ? UpdateOrder::kStartFirst : UpdateOrder::kStopFirst};
    return spec;
  }
  void change_network() {
    const std::string name = rng_.chance(50) ? "tiny" : rng_.chance(70) ? "front" : "ingress";
    const std::string id = "network-" + name;
    if (cluster_.store.network(id)) return cluster_.remove(Kind::kNetwork, id);
    const char* subnet = name == "tiny" ? "10.7.0.0/29" : name == "front" ? "10.8.0.0/27" : "10.0.0.0/27";
    cluster_.add_network(name, subnet, name == "ingress");
  }
  void attach() {
    ClusterTask task;
    task.meta.id = "attachment" + std::to_string(++attachments_);
    task.node_id = random_id(cluster_.store.nodes);
    task.spec.runtime = kAttachmentRuntime;
    task.networks = {{"network-tiny", rng_.chance(30) ? "10.7.0.5" : "", {}}};
    cluster_.put(Kind::kTask, task);
  }
  void apply_random_event() {
    auto& c = cluster_;
    const uint64_t event = rng_.below(14);
    if (event == 0 || c.store.nodes.empty()) return add_node();
    if (event <= 2 && c.store.services.size() < 6)
      return (void)c.add_service(random_spec("svc" + std::to_string(++services_)));
    if (event == 3) return change_network();
    if (event == 4) return attach();
    if (event == 5) return change_node(random_id(c.store.nodes));
    if (event == 6)
      return c.set_availability(random_id(c.store.nodes), static_cast<Availability>(rng_.below(3)));
    if (event == 7)
      return c.set_state(random_id(c.store.nodes), rng_.chance(60) ? NodeState::kReady : NodeState::kDown);
    if (event == 8 && rng_.chance(30)) return c.remove(Kind::kNode, random_id(c.store.nodes));
    if (event == 9 && rng_.chance(30)) return c.set_history_limit(static_cast<int64_t>(rng_.below(4)));
    if (event == 10 && rng_.chance(20)) return (void)c.store.restore(c.store.snapshot());
    if (c.store.services.empty()) return;
    const std::string id = random_id(c.store.services);
    if (event == 11) return c.remove(Kind::kService, id);
    if (event == 12) return c.scale(id, rng_.below(7));
    ServiceSpec next = c.store.services.at(id).spec;
    const ServiceMode mode = next.mode;
    if (rng_.chance(50)) next = random_spec(next.name);
    next.mode = mode;
    next.task.container.image += "+";
    c.update(id, next);
  }

  Cluster cluster_;
  SeededEntropy rng_;
  uint32_t nodes_ = 0, services_ = 0, attachments_ = 0;
  size_t compared_ = 0;
};

}  // namespace

TEST_CASE("an incremental pass produces the same plan as a full pass") {
  const uint64_t seeds = test::seed_count(60);
  size_t compared = 0;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    RandomScenario scenario(seed);
    scenario.run();
    compared += scenario.compared();
  }
  CHECK(compared > seeds);
}

TEST_CASE("a number pool finds free numbers after any sequence of acquires and releases") {
  SeededEntropy rng(5);
  NumberPool numbers;
  std::multiset<uint32_t> taken;
  for (int i = 0; i < 5000; ++i) {
    const auto n = static_cast<uint32_t>(rng.below(40));
    if (rng.chance(55)) {
      numbers.acquire(n);
      taken.insert(n);
    } else if (const auto it = taken.find(n); it != taken.end()) {
      numbers.release(n);
      taken.erase(it);
    }
    const uint64_t from = rng.below(40), end = from + rng.below(10);
    uint64_t free = from;
    while (free < end && taken.contains(static_cast<uint32_t>(free))) ++free;
    REQUIRE(numbers.next_free(from, end) == free);
    const auto last = static_cast<uint32_t>(rng.below(40));
    const auto after = taken.upper_bound(last);
    const auto highest = after == taken.begin() ? std::nullopt : std::optional<uint32_t>(*std::prev(after));
    REQUIRE(numbers.highest_taken(0, last) == highest);
  }
}

}  // namespace panal
