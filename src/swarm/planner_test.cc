// What a pass may leave out: after each random step a planner that has followed every write is compared with
// one made anew from the store (Cluster::look()), and each node that it chooses with a search over all nodes.
#include "swarm/planner.h"

#include "swarm/scheduler/constraint.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;
using test::SeededEntropy;

namespace {

/// The node for this task, found the long way.
std::string search_all(const Store& store, const ClusterTask& task, WallTime now) {
  using Rank = std::tuple<size_t, std::vector<size_t>, size_t, size_t, std::string>;
  std::map<std::string, std::vector<const ClusterTask*>> placed;
  std::map<std::string, size_t> failures, branches;
  const auto mine = [&](const std::string& node_id) {
    return static_cast<size_t>(std::ranges::count_if(placed[node_id], [&](const ClusterTask* t) {
      return t->service_id == task.service_id && t->desired <= TaskState::kRunning;
    }));
  };
  const auto paths = [&](const Node& n) {
    std::vector<std::string> out;
    for (const auto& key : task.spec.placement.spread)
      out.push_back((out.empty() ? "" : out.back()) + "/" + node_value(key, n));
    return out;
  };
  for (const auto& [id, t] : store.tasks) {
    if (is_placed(t)) placed[t.node_id].push_back(&t);
    const bool failed = t.status.state == TaskState::kFailed || t.status.state == TaskState::kRejected;
    if (t.service_id == task.service_id && failed && !elapsed(now, t.status.time, 5min))
      ++failures[t.node_id];
  }
  for (const auto& [id, n] : store.nodes)
    for (const auto& path : paths(n)) branches[path] += mine(id);
  std::optional<Rank> best;
  for (const auto& [id, n] : store.nodes) {
    int64_t cpus = task.spec.reservations.nano_cpus;
    std::set<uint64_t> slots;
    size_t wanted = 0;
    bool port_taken = false;
    for (const auto* t : placed[id]) {
      cpus += t->spec.reservations.nano_cpus;
      wanted += t->desired <= TaskState::kRunning;
      if (t->service_id == task.service_id && t->slot != task.slot && t->desired != TaskState::kRemove)
        slots.insert(t->slot);
      for (const auto& theirs : t->ports)
        for (const auto& own : task.ports)
          port_taken |= own.mode == "host" && theirs.mode == "host" && own.published == theirs.published;
    }
    const uint64_t most = task.spec.placement.max_replicas;
    if (!node_takes_tasks(n) || !suits(task.spec, n) || port_taken || (most > 0 && slots.size() >= most) ||
        (task.spec.reservations.nano_cpus > 0 && cpus > n.description.nano_cpus))
      continue;
    std::vector<size_t> crowds;
    for (const auto& path : paths(n)) crowds.push_back(branches[path]);
    Rank rank{failures[id] < 5 ? 0 : failures[id], crowds, mine(id), wanted, id};
    if (!best || rank < *best) best = std::move(rank);
  }
  return best ? std::get<std::string>(*best) : "";
}

class Turmoil {
 public:
  explicit Turmoil(uint64_t seed) : cluster_(seed), dice_(seed * 104'729 + 7) {
    cluster_.breaks = [](const ClusterTask& t) { return std::hash<std::string>()(t.meta.id) % 5 == 0; };
    cluster_.ends = [](const ClusterTask& t) { return t.job; };
  }

  void run() {
    for (int i = 0; i < 3; ++i) add_node();
    for (int i = 0; i < 60; ++i) {
      happen();
      if (dice_.chance(60)) decide();
      if (dice_.chance(50)) cluster_.act(static_cast<int>(1 + dice_.below(8)));
      if (dice_.chance(25)) cluster_.now += Duration(dice_.below(12'000'000'000));
      if (dice_.chance(3)) cluster_.now -= Duration(dice_.below(40'000'000'000));
      if (dice_.chance(20)) (void)cluster_.look();  // a plan that comes to nothing
    }
    for (int i = 0; i < 40; ++i) {
      decide();
      cluster_.act(8);
      if (const auto due = cluster_.look().due) cluster_.now = std::max(cluster_.now, *due);
    }
  }
  size_t compared() const { return compared_; }

 private:
  void decide() {
    Plan plan = cluster_.look();
    if (plan.command.empty()) return;
    compare_choice(plan.command);
    cluster_.apply(std::move(plan.command));
  }

  // Where the plan places one task, it stands there as if it had placed it last.
  void compare_choice(Command command) {
    Change* placed = nullptr;
    for (auto& c : command.changes) {
      if (c.kind != Kind::kTask || !c.object) continue;
      const auto& t = std::get<ClusterTask>(*c.object);
      const ClusterTask* before = cluster_.store.task(c.id);
      if (is_attachment(t) || !is_placed(t) || (before && is_placed(*before))) continue;
      if (placed || t.slot == 0) return;
      placed = &c;
    }
    if (!placed) return;
    auto& task = std::get<ClusterTask>(*placed->object);
    const std::string chosen = std::exchange(task.node_id, "");
    task.status.state = TaskState::kPending;
    Store store = cluster_.store;
    REQUIRE(store.apply(store.index + 1, command).has_value());
    CHECK(search_all(store, store.tasks.at(placed->id), cluster_.now) == chosen);
    ++compared_;
  }

  template <class T>
  std::string any(const std::map<std::string, T>& table) {
    auto it = table.begin();
    std::advance(it, static_cast<long>(dice_.below(table.size())));
    return it->first;
  }
  void add_node() {
    const std::string id = "node" + std::to_string(++nodes_);
    cluster_.node(id);
    change_node(id);
  }
  void change_node(const std::string& id) {
    Node n = cluster_.store.nodes.at(id);
    n.spec.labels["zone"] = dice_.chance(50) ? "x" : "y";
    if (dice_.chance(30)) n.description.nano_cpus = static_cast<int64_t>(1 + dice_.below(4)) * 1'000'000'000;
    if (dice_.chance(20)) n.reachable = !n.reachable;
    cluster_.put(Kind::kNode, n);
  }
  ServiceSpec some_spec(const std::string& name) {
    ServiceSpec s = cluster_.spec(name, dice_.below(6));
    if (dice_.chance(20)) s.mode = ServiceMode::kGlobal;
    if (dice_.chance(10)) s.mode = dice_.chance(50) ? ServiceMode::kReplicatedJob : ServiceMode::kGlobalJob;
    s.total_completions = 1 + dice_.below(4);
    s.max_concurrent = 1 + dice_.below(2);
    if (dice_.chance(25)) s.task.placement.constraints = {"node.labels.zone==x"};
    if (dice_.chance(20)) s.task.placement.max_replicas = 1 + dice_.below(2);
    if (dice_.chance(25)) s.task.placement.spread = {"node.labels.zone", "node.hostname"};
    if (dice_.chance(30)) s.task.reservations.nano_cpus = 1'000'000'000;
    for (const char* network : {"tiny", "front"})
      if (dice_.chance(35)) s.task.networks.push_back({network, {}});
    // Numbers that others may have: two users who ask at the same time.
    if (dice_.chance(40))
      s.ports.push_back({.target = 80, .published = dice_.chance(30) ? kFirstIngressPort + nodes_ % 3 : 0});
    if (dice_.chance(15)) s.ports.push_back({.mode = "host", .target = 81, .published = 9000});
    s.update = UpdateConfig{.parallelism = dice_.below(3),
                            .failure_action = dice_.chance(50) ? "rollback" : "continue",
                            .order = dice_.chance(40) ? "start-first" : "stop-first"};
    return s;
  }
  void change_network() {
    const std::string name = dice_.chance(50) ? "tiny" : dice_.chance(70) ? "front" : "ingress";
    const std::string id = "network-" + name;
    if (cluster_.store.network(id)) return cluster_.remove(Kind::kNetwork, id);
    const char* subnet = name == "tiny" ? "10.7.0.0/29" : name == "front" ? "10.8.0.0/27" : "10.0.0.0/27";
    cluster_.network(name, subnet, name == "ingress");
  }
  void attach() {
    ClusterTask t;
    t.meta.id = "attachment" + std::to_string(++attachments_);
    t.node_id = any(cluster_.store.nodes);
    t.spec.runtime = kAttachmentRuntime;
    t.networks = {{"network-tiny", dice_.chance(30) ? "10.7.0.5" : "", {}}};
    cluster_.put(Kind::kTask, t);
  }
  void happen() {
    auto& c = cluster_;
    const uint64_t what = dice_.below(14);
    if (what == 0 || c.store.nodes.empty()) return add_node();
    if (what <= 2 && c.store.services.size() < 6)
      return (void)c.service(some_spec("svc" + std::to_string(++services_)));
    if (what == 3) return change_network();
    if (what == 4) return attach();
    if (what == 5) return change_node(any(c.store.nodes));
    if (what == 6) return c.available(any(c.store.nodes), static_cast<Availability>(dice_.below(3)));
    if (what == 7)
      return c.state(any(c.store.nodes), dice_.chance(60) ? NodeState::kReady : NodeState::kDown);
    if (what == 8 && dice_.chance(30)) return c.remove(Kind::kNode, any(c.store.nodes));
    if (what == 9 && dice_.chance(30)) return c.keep_history(static_cast<int64_t>(dice_.below(4)));
    if (what == 10 && dice_.chance(20)) return (void)c.store.restore(c.store.snapshot());
    if (c.store.services.empty()) return;
    const std::string id = any(c.store.services);
    if (what == 11) return c.remove(Kind::kService, id);
    if (what == 12) return c.scale(id, dice_.below(7));
    ServiceSpec next = c.store.services.at(id).spec;
    const ServiceMode mode = next.mode;
    if (dice_.chance(50)) next = some_spec(next.name);
    next.mode = mode;
    next.task.container.image += "+";
    c.update(id, next);
  }

  Cluster cluster_;
  SeededEntropy dice_;
  uint32_t nodes_ = 0, services_ = 0, attachments_ = 0;
  size_t compared_ = 0;
};

}  // namespace

TEST_CASE("a pass that looks only at what changed plans as one that looks at everything") {
  const uint64_t seeds = test::seed_count(60);
  size_t compared = 0;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    CAPTURE(seed);
    Turmoil turmoil(seed);
    turmoil.run();
    compared += turmoil.compared();
  }
  CHECK(compared > seeds);
}

TEST_CASE("numbers are found free whatever was taken and given back") {
  SeededEntropy dice(5);
  Numbers numbers;
  std::multiset<uint32_t> taken;
  for (int i = 0; i < 5000; ++i) {
    const auto n = static_cast<uint32_t>(dice.below(40));
    if (dice.chance(55)) {
      numbers.take(n);
      taken.insert(n);
    } else if (const auto it = taken.find(n); it != taken.end()) {
      numbers.give_back(n);
      taken.erase(it);
    }
    const uint64_t from = dice.below(40), end = from + dice.below(10);
    uint64_t free = from;
    while (free < end && taken.contains(static_cast<uint32_t>(free))) ++free;
    REQUIRE(numbers.next_free(from, end) == free);
    const auto last = static_cast<uint32_t>(dice.below(40));
    const auto after = taken.upper_bound(last);
    const auto highest = after == taken.begin() ? std::nullopt : std::optional<uint32_t>(*std::prev(after));
    REQUIRE(numbers.highest(0, last) == highest);
  }
}

}  // namespace panal
