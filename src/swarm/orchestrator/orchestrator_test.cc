#include "swarm/orchestrator/orchestrator.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static std::set<uint64_t> slots_of(const std::vector<ClusterTask>& tasks) {
  std::set<uint64_t> out;
  for (const auto& t : tasks) out.insert(t.slot);
  return out;
}
static ServiceSpec next_image(ServiceSpec s) {
  s.task.container.image += "+";
  return s;
}

TEST_CASE("a service gets its replicas, one per slot, serving") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  const auto id = c.add_service(c.make_spec("web", 5));
  c.settle();
  CHECK(c.running(id).size() == 5);
  CHECK(slots_of(c.running(id)) == std::set<uint64_t>{1, 2, 3, 4, 5});
  for (const auto& t : c.running(id)) CHECK(t.serving);
  CHECK(c.plan().empty());
}

TEST_CASE("scaling down removes tasks from the most loaded node first") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  const auto id = c.add_service(c.make_spec("web", 6));
  c.settle();
  c.scale(id, 2);
  c.settle();
  CHECK(c.running(id).size() == 2);
  CHECK(c.count_on("a") == 1);
  CHECK(c.count_on("b") == 1);
}

TEST_CASE("scaling to zero and removing leave nothing behind") {
  Cluster c;
  c.add_node("a");
  const auto id = c.add_service(c.make_spec("web", 3));
  c.settle();
  c.scale(id, 0);
  c.settle();
  CHECK(c.count_on("a") == 0);
  c.remove(Kind::kService, id);
  c.settle();
  CHECK(c.store.tasks.empty());
}

TEST_CASE("scaling up again restores the endpoints of a task that was draining") {
  Cluster c;
  c.add_node("a");
  const auto id = c.add_service(c.make_spec("web", 3));
  c.settle();
  c.scale(id, 2);
  REQUIRE(c.reconcile_once());  // withdrawn from the endpoint tables, but not yet stopped
  c.scale(id, 3);
  c.settle();
  CHECK(c.running(id).size() == 3);
  for (const auto& t : c.running(id)) CHECK_MESSAGE(t.serving, "slot " << t.slot);
}

TEST_CASE("a node drained and made active again at once loses no endpoint") {
  Cluster c;
  c.add_node("a");
  const auto id = c.add_service(c.make_spec("web", 2));
  c.settle();
  c.add_node("b");
  c.set_availability("a", Availability::kDrain);
  c.reconcile_once();
  c.step_agents(8);
  c.reconcile_once();  // the new tasks run, and the old ones are being withdrawn
  c.set_availability("a", Availability::kActive);
  c.settle();
  CHECK(c.running(id).size() == 2);
  for (const auto& t : c.running(id)) CHECK_MESSAGE(t.serving, "slot " << t.slot << " on " << t.node_id);
}

TEST_CASE("the tasks of a drained node move to other nodes") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  const auto id = c.add_service(c.make_spec("web", 4));
  c.settle();
  c.set_availability("a", Availability::kDrain);
  c.settle();
  CHECK(c.count_on("a") == 0);
  CHECK(c.running(id).size() == 4);
}

TEST_CASE("draining the only node stops its tasks") {
  Cluster c;
  c.add_node("a");
  const auto id = c.add_service(c.make_spec("web", 2));
  c.settle();
  c.set_availability("a", Availability::kDrain);
  c.settle();
  CHECK(c.count_on("a") == 0);
  CHECK(c.running(id).empty());
}

TEST_CASE("tasks of a node that is down are replaced, and the node starts clean") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  const auto id = c.add_service(c.make_spec("web", 4));
  c.settle();
  c.set_state("a", NodeState::kDown);
  c.settle();
  CHECK(c.running(id).size() == 4);
  for (const auto& t : c.running(id)) CHECK(t.node_id == "b");
  c.set_state("a", NodeState::kReady);
  c.settle();
  CHECK(c.running(id).size() == 4);
  CHECK(c.count_on("a") == 0);
}

TEST_CASE("the tasks of a removed node are orphaned, including those that were stopping") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  const auto id = c.add_service(c.make_spec("web", 4));
  c.settle();
  c.set_state("b", NodeState::kDown);
  c.settle();
  CHECK(c.count_on("b") == 2);  // they should stop, but their node cannot report it
  c.remove(Kind::kNode, "b");
  c.settle();
  CHECK(c.running(id).size() == 4);
  CHECK(c.count_on("b") == 0);
  for (const auto& t : c.tasks(id))
    if (t.node_id == "b") CHECK(t.status.state == TaskState::kOrphaned);
}

TEST_CASE("a global service has one task on each node that may run it") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  c.add_node("c").spec.labels["zone"] = "x";
  ServiceSpec s = c.make_spec("agent", 1);
  s.mode = ServiceMode::kGlobal;
  s.task.placement.constraints = {"node.labels.zone!=x"};
  const auto id = c.add_service(s);
  c.settle();
  CHECK(c.running(id).size() == 2);
  CHECK(c.count_on("c") == 0);
  c.add_node("d");
  c.set_availability("a", Availability::kDrain);
  c.settle();
  CHECK(c.running(id).size() == 2);
  CHECK(c.count_on("a") == 0);
  CHECK(c.count_on("d") == 1);
  c.remove(Kind::kNode, "b");
  c.settle();
  CHECK(c.running(id).size() == 1);
  CHECK(c.running(id)[0].node_id == "d");
}

TEST_CASE("a paused node keeps its tasks and gets no new ones") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  const auto id = c.add_service(c.make_spec("web", 2));
  c.settle();
  c.set_availability("a", Availability::kPause);
  c.scale(id, 6);
  c.settle();
  CHECK(c.count_on("a") == 1);
  CHECK(c.count_on("b") == 5);
}

// ---- Restarts

static size_t count_failing_starts(Cluster& c, TaskRestartPolicy policy, Duration duration) {
  c.add_node("a");
  ServiceSpec s = c.make_spec("web", 1);
  s.task.restart = policy;
  c.should_fail = [](const ClusterTask&) { return true; };
  std::set<std::string> seen;
  c.on_write = [&](const Store&) {
    for (const auto& [id, t] : c.store.tasks)
      if (t.status.state == TaskState::kFailed) seen.insert(id);
  };
  c.add_service(s);
  c.settle(duration);
  c.on_write = [](const Store&) {};
  return seen.size();
}

TEST_CASE("max attempts counts restarts: one start and as many restarts as allowed") {
  for (const uint64_t attempts : {1, 3, 4, 5, 8, 20}) {
    Cluster c;
    TaskRestartPolicy p;
    p.condition = RestartCondition::kOnFailure;
    p.max_attempts = attempts;
    p.delay = 1'000'000'000;
    CHECK_MESSAGE(count_failing_starts(c, p, 5min) == attempts + 1, "max attempts " << attempts);
  }
}

TEST_CASE("max attempts does not depend on the task history limit") {
  Cluster c;
  c.set_history_limit(1);
  TaskRestartPolicy p;
  p.max_attempts = 3;
  p.delay = 1'000'000'000;
  CHECK(count_failing_starts(c, p, 5min) == 4);
}

TEST_CASE("restarts wait for the delay, and never happen with the condition none") {
  {
    Cluster c;
    TaskRestartPolicy p;
    p.delay = 10'000'000'000;
    const size_t starts = count_failing_starts(c, p, 60s);
    CHECK(starts >= 6);
    CHECK(starts <= 7);
  }
  Cluster c;
  TaskRestartPolicy p;
  p.condition = RestartCondition::kNone;
  CHECK(count_failing_starts(c, p, 60s) == 1);
}

TEST_CASE("a leader's clock that is set back by a day delays neither restarts nor updates") {
  Cluster c;
  c.add_node("a");
  ServiceSpec s = c.make_spec("web", 2);
  s.task.restart.delay = 5'000'000'000;
  s.update = UpdateConfig{.parallelism = 1, .delay = 2'000'000'000};
  bool should_fail = false;
  c.should_fail = [&](const ClusterTask&) { return should_fail; };
  const auto id = c.add_service(s);
  c.settle();
  should_fail = true;
  c.step_agents();
  should_fail = false;
  c.reconcile_once();  // the replacements wait for a time on the old clock
  c.now -= 24h;
  WallTime start = c.now;
  c.settle(1min);
  CHECK(c.running(id).size() == 2);
  CHECK(c.now - start < 1min);
  s.task.container.image += "+";
  c.update(id, s);
  c.settle_now();
  c.now -= 24h;
  start = c.now;
  c.settle(1min);
  CHECK(c.store.services.at(id).update->state == UpdateState::kCompleted);
  CHECK(c.now - start < 1min);
}

TEST_CASE("the task history stays within its limit") {
  Cluster c;
  TaskRestartPolicy p;
  p.delay = 1'000'000'000;
  count_failing_starts(c, p, 2min);
  CHECK(c.store.tasks.size() <= 6);
}

// ---- Updates

struct UpdateStats {  // extremes observed during an update
  size_t max_down = 0, max_starting = 0, min_up = 1000, max_alive_in_slot = 0;
};
static UpdateStats observe_update(Cluster& c, const std::string& id, ServiceSpec next) {
  UpdateStats stats;
  c.on_write = [&](const Store&) {
    std::map<std::string, size_t> serving, alive;
    size_t new_tasks = 0;
    const Service& s = c.store.services.at(id);
    for (const auto& t : c.tasks(id)) {
      const std::string slot = t.slot ? std::to_string(t.slot) : t.node_id;
      if (!is_terminal(t.status.state)) ++alive[slot];
      if (t.serving && Cluster::is_up(t)) ++serving[slot];
      if (t.spec_version == s.spec_version && t.status.state < TaskState::kRunning) ++new_tasks;
    }
    stats.max_down =
        std::max(stats.max_down, s.spec.replicas - std::min<size_t>(serving.size(), s.spec.replicas));
    stats.min_up = std::min(stats.min_up, serving.size());
    stats.max_starting = std::max(stats.max_starting, new_tasks);
    for (const auto& [slot, n] : alive) stats.max_alive_in_slot = std::max(stats.max_alive_in_slot, n);
  };
  c.update(id, std::move(next));
  for (int i = 0; i < 2000 && c.update_state(id) == "updating"; ++i) {
    if (c.reconcile_once()) continue;
    if (c.step_agents()) continue;
    const Plan next = c.make_plan();
    if (!next.command.empty()) continue;
    if (!next.deadline) break;
    c.now = std::max(c.now, *next.deadline);
  }
  c.on_write = [](const Store&) {};
  return stats;
}

TEST_CASE("a stop-first update stops at most its parallelism at once and completes") {
  for (const uint64_t parallelism : {1, 2, 3}) {
    Cluster c(parallelism);
    c.add_node("a");
    c.add_node("b");
    c.add_node("c");
    ServiceSpec s = c.make_spec("web", 7);
    s.update = UpdateConfig{.parallelism = parallelism};
    const auto id = c.add_service(s);
    c.settle();
    const UpdateStats stats = observe_update(c, id, next_image(s));
    CHECK(c.update_state(id) == "completed");
    CHECK(stats.max_down == parallelism);
    CHECK(stats.max_alive_in_slot == 1);  // the old task stops first
    CHECK(c.running(id).size() == 7);
    for (const auto& t : c.running(id)) CHECK(t.spec.container.image == "image:1+");
  }
}

TEST_CASE("a start-first update never has a slot without a serving task") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  ServiceSpec s = c.make_spec("web", 4);
  s.update = UpdateConfig{.parallelism = 2, .order = UpdateOrder::kStartFirst};
  const auto id = c.add_service(s);
  c.settle();
  const UpdateStats stats = observe_update(c, id, next_image(s));
  CHECK(c.update_state(id) == "completed");
  CHECK(stats.min_up == 4);
  CHECK(stats.max_starting <= 2);
  CHECK(stats.max_alive_in_slot == 2);
}

TEST_CASE(
    "an update that supersedes a start-first update keeps one of each slot's two tasks until that "
    "slot is updated") {
  for (const auto mode : {ServiceMode::kReplicated, ServiceMode::kGlobal})
    for (const int steps : {2, 8})  // the superseded task is starting, or is already running
      for (const bool should_fail : {false, true}) {
        Cluster c;
        c.add_node("a");
        c.add_node("b");
        c.add_node("c");
        c.add_node("d");
        ServiceSpec s = c.make_spec("web", 4);
        s.mode = mode;
        s.update = UpdateConfig{.parallelism = 0, .order = UpdateOrder::kStartFirst};
        const auto id = c.add_service(s);
        c.settle();
        const ServiceSpec superseded = next_image(s);
        c.update(id, superseded);
        c.reconcile_once();
        c.step_agents(steps);
        REQUIRE(c.count_on("a") + c.count_on("b") + c.count_on("c") + c.count_on("d") == 8);
        ServiceSpec next = next_image(superseded);
        next.update = UpdateConfig{.parallelism = 1};
        c.should_fail = [&](const ClusterTask& t) { return should_fail && t.spec == next.task; };
        const UpdateStats stats = observe_update(c, id, next);
        CHECK(stats.max_down == 1);
        CHECK(c.update_state(id) == (should_fail ? "paused" : "completed"));
        c.settle(1min);
        CHECK(c.running(id).size() == (should_fail ? 3 : 4));
        for (const auto& t : c.running(id))
          CHECK(t.spec.container.image == (!should_fail ? "image:1++" : steps == 2 ? "image:1" : "image:1+"));
      }
}

TEST_CASE("parallelism 0 updates all slots at once") {
  Cluster c;
  c.add_node("a");
  ServiceSpec s = c.make_spec("web", 4);
  s.update = UpdateConfig{.parallelism = 0};
  const auto id = c.add_service(s);
  c.settle();
  CHECK(observe_update(c, id, next_image(s)).max_down == 4);
  CHECK(c.update_state(id) == "completed");
}

TEST_CASE("an update's delay passes between two batches") {
  Cluster c;
  c.add_node("a");
  ServiceSpec s = c.make_spec("web", 3);
  s.update = UpdateConfig{.parallelism = 1, .delay = 20'000'000'000};
  const auto id = c.add_service(s);
  c.settle();
  const WallTime start = c.now;
  observe_update(c, id, next_image(s));
  CHECK(c.update_state(id) == "completed");
  CHECK(c.now - start >= 40s);
}

TEST_CASE("a failing update pauses and takes down one slot, not two") {
  for (const UpdateOrder order : {UpdateOrder::kStopFirst, UpdateOrder::kStartFirst}) {
    Cluster c;
    c.add_node("a");
    c.add_node("b");
    ServiceSpec s = c.make_spec("web", 5);
    s.update = UpdateConfig{.parallelism = 1, .order = order};
    const auto id = c.add_service(s);
    c.settle();
    c.should_fail = [](const ClusterTask& t) { return t.spec.container.image == "image:1+"; };
    observe_update(c, id, next_image(s));
    CHECK(c.update_state(id) == "paused");
    c.settle(1min);
    const auto old = c.tasks(id, [](const ClusterTask& t) {
      return Cluster::is_up(t) && t.serving && t.spec.container.image == "image:1";
    });
    CHECK_MESSAGE(old.size() == (order == UpdateOrder::kStartFirst ? 5 : 4), name_of(order));
  }
}

TEST_CASE("a failing update with rollback returns to the previous spec") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  ServiceSpec s = c.make_spec("web", 4);
  s.update = UpdateConfig{.parallelism = 1, .failure_action = FailureAction::kRollback};
  const auto id = c.add_service(s);
  c.settle();
  c.should_fail = [](const ClusterTask& t) { return t.spec.container.image == "image:1+"; };
  observe_update(c, id, next_image(s));
  CHECK(c.update_state(id).starts_with("rollback"));
  c.settle();
  CHECK(c.update_state(id) == "rollback_completed");
  CHECK(c.running(id).size() == 4);
  for (const auto& t : c.running(id)) CHECK(t.spec.container.image == "image:1");
}

TEST_CASE("failure action continue finishes what can be finished") {
  Cluster c;
  c.add_node("a");
  ServiceSpec s = c.make_spec("web", 3);
  s.update = UpdateConfig{.parallelism = 1, .failure_action = FailureAction::kContinue};
  const auto id = c.add_service(s);
  c.settle();
  c.should_fail = [](const ClusterTask& t) { return t.slot == 2 && t.spec.container.image == "image:1+"; };
  c.update(id, next_image(s));
  c.settle(2min);
  const auto new_tasks = c.tasks(
      id, [](const ClusterTask& t) { return Cluster::is_up(t) && t.spec.container.image == "image:1+"; });
  CHECK(slots_of(new_tasks) == std::set<uint64_t>{1, 3});
}

TEST_CASE("a stale plan does not overwrite a concurrent write") {
  Cluster c;
  c.add_node("a");
  ServiceSpec s = c.make_spec("web", 1);
  s.ports = {PortConfig{.target = 80}};  // makes the plan write the service, to allocate the port
  const auto id = c.add_service(s);
  Command stale = c.plan();
  c.scale(id, 7);
  (void)c.store.apply(c.store.index + 1, stale);
  CHECK(c.store.services.at(id).spec.replicas == 7);
  stale = c.plan();
  c.remove(Kind::kService, id);
  (void)c.store.apply(c.store.index + 1, stale);
  CHECK(!c.store.services.contains(id));
}

}  // namespace panal
