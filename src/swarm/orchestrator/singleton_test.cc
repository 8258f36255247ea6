// Tests that a singleton never runs twice, and that other services replace their tasks without a gap.
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

// Records the highest number of the service's containers that could run at the same time.
struct ConcurrencyWatch {
  ConcurrencyWatch(Cluster& c, std::string id) : cluster(c) {
    c.on_write = [this, id](const Store&) {
      const auto may_run = [this](const ClusterTask& task) {
        const Node* n = cluster.store.node(task.node_id);
        return task.status.state >= TaskState::kAssigned && !is_terminal(task.status.state) && n &&
               n->state != NodeState::kDown;
      };
      max_count = std::max(max_count, cluster.tasks(id, may_run).size());
    };
  }
  ~ConcurrencyWatch() {
    cluster.on_write = [](const Store&) {};
  }
  Cluster& cluster;
  size_t max_count = 0;
};

TEST_CASE("a single replica never runs twice: drained, updated, moved by a label, scaled to zero and back") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  const auto id = c.add_service(c.make_spec("db", 1));
  c.settle();
  const ConcurrencyWatch watch(c, id);
  const auto current_node = [&] {
    REQUIRE(c.running(id).size() == 1);
    return c.running(id)[0].node_id;
  };
  const std::string first = current_node();
  c.set_availability(first, Availability::kDrain);
  c.settle();
  CHECK(current_node() != first);
  c.set_availability(first, Availability::kActive);
  ServiceSpec s = c.store.services.at(id).spec;
  s.task.container.image = "image:2";
  c.update(id, s);
  c.settle();
  s.task.placement.constraints = {"node.id==" + first};
  c.update(id, s);
  c.settle();
  CHECK(current_node() == first);
  c.scale(id, 0);
  for (int i = 0; i < 3; ++i) c.reconcile_once();
  c.acknowledged_index = c.store.index;
  c.reconcile_once();  // the task should stop, but is still running
  c.scale(id, 1);
  c.settle();
  CHECK(current_node() == first);
  c.set_state(first, NodeState::kDown);
  c.set_state(first, NodeState::kReady);
  c.settle();
  CHECK(watch.max_count == 1);
}

TEST_CASE("a single replica keeps running until its successor's node has the image") {
  Cluster c;
  for (const char* id : {"a", "b", "c"}) c.add_node(id);
  const auto id = c.add_service(c.make_spec("db", 1));
  c.settle();
  const std::string first = c.running(id)[0].node_id;
  std::string prefetch_node;
  bool fetched = false;
  c.is_image_prefetched = [&](const ClusterTask& task) {
    prefetch_node = task.next_node;
    return fetched;
  };
  const auto check_moves = [&] {
    const std::string before = c.running(id)[0].meta.id;
    c.settle_now();
    REQUIRE(c.running(id).size() == 1);
    CHECK(c.running(id)[0].meta.id == before);
    CHECK(c.running(id)[0].serving);
    c.add_service(
        c.make_spec("other-" + std::to_string(c.store.index), 2));  // other nodes are now less loaded
    c.settle_now();
    fetched = true;
    c.now += 1s;
    c.settle();
    REQUIRE(c.running(id).size() == 1);
    CHECK(c.running(id)[0].meta.id != before);
    CHECK(c.running(id)[0].node_id == prefetch_node);
    CHECK(c.running(id)[0].next_node.empty());
    fetched = false;
  };
  c.set_availability(first, Availability::kDrain);
  check_moves();
  CHECK(prefetch_node != first);
  ServiceSpec s = c.store.services.at(id).spec;
  s.task.container.image = "image:2";
  c.update(id, s);
  check_moves();
}

TEST_CASE("a single replica on a drained node stops immediately if no other node fits") {
  Cluster c;
  c.add_node("a");
  const auto id = c.add_service(c.make_spec("db", 1));
  c.settle();
  c.is_image_prefetched = [](const ClusterTask&) { return false; };
  c.set_availability("a", Availability::kDrain);
  c.settle();
  CHECK(c.running(id).empty());
}

TEST_CASE("services that are not singletons keep serving while a node is drained") {
  for (const uint64_t replicas : {1, 3}) {
    Cluster c;
    c.add_node("a");
    c.add_node("b");
    ServiceSpec s = c.make_spec("web", replicas);
    if (replicas == 1) s.update = UpdateConfig{.order = UpdateOrder::kStartFirst};
    const auto id = c.add_service(s);
    c.settle();
    size_t min_count = replicas;
    c.on_write = [&](const Store&) {
      min_count = std::min(min_count, c.tasks(id, [](const ClusterTask& task) {
                                         return Cluster::is_up(task) && task.serving;
                                       }).size());
    };
    c.set_availability(c.running(id)[0].node_id, Availability::kDrain);
    c.settle();
    CHECK(min_count == replicas);
    c.on_write = [](const Store&) {};
  }
}

TEST_CASE("after scaling down and up, new tasks start while the old ones are still stopping") {
  Cluster c;
  c.add_node("a");
  const auto id = c.add_service(c.make_spec("web", 4));
  c.settle();
  c.scale(id, 2);
  c.reconcile_once();
  c.acknowledged_index = c.store.index;
  c.reconcile_once();
  const auto stopping = c.tasks(id, [](const ClusterTask& task) {
    return task.status.state == TaskState::kRunning && task.desired_state > TaskState::kRunning;
  });
  REQUIRE(stopping.size() == 2);
  c.scale(id, 4);
  c.reconcile_once();
  const auto new_tasks =
      c.tasks(id, [](const ClusterTask& task) { return task.status.state == TaskState::kAssigned; });
  REQUIRE(new_tasks.size() == 2);
  for (const auto& task : new_tasks)
    for (const auto& old : stopping) CHECK(task.slot != old.slot);
  c.settle();
  CHECK(c.running(id).size() == 4);
}

TEST_CASE("attempts are counted within the restart window, regardless of each run's length") {
  TaskRestartPolicy policy;
  policy.max_attempts = 3;
  policy.delay = 0;
  policy.window = 60'000'000'000;
  for (const Duration run_time : {Duration(10s), Duration(30s)}) {
    Cluster c;
    c.add_node("a");
    ServiceSpec s = c.make_spec("web", 1);
    s.task.restart = policy;
    const auto id = c.add_service(s);
    c.settle_now();
    size_t runs = 1;
    for (int i = 0; i < 10 && !c.running(id).empty(); ++i, ++runs) {
      c.now += run_time;
      c.should_fail = [](const ClusterTask&) { return true; };
      c.step_agents();
      c.should_fail = [](const ClusterTask&) { return false; };
      c.settle_now();
    }
    // After three restarts within a minute, the fourth failure is final.
    CHECK(runs == (run_time == 10s ? 5 : 11));
  }
}

TEST_CASE("a history limit of -1 keeps all tasks") {
  Cluster c;
  c.add_node("a");
  c.set_history_limit(-1);
  const auto id = c.add_service(c.make_spec("web", 1));
  for (int i = 0; i < 9; ++i) {
    c.settle();
    ServiceSpec s = c.store.services.at(id).spec;
    s.task.force_update = static_cast<uint64_t>(i) + 1;
    c.update(id, s);
  }
  c.settle();
  CHECK(c.tasks(id).size() == 10);
}

TEST_CASE("a task that outlived its unscheduled replacement is updated in its own step") {
  Cluster c;
  c.add_node("a");
  ServiceSpec s = c.make_spec("web", 3);
  const auto id = c.add_service(s);
  c.settle();
  ClusterTask unplaced = c.tasks(id, [](const ClusterTask& task) { return task.slot == 1; }).front();
  unplaced.meta.id = "unplaced";  // as left behind by a canceled drain
  unplaced.node_id.clear();
  unplaced.started_at = {};
  unplaced.serving = false;
  unplaced.desired_state = TaskState::kShutdown;
  unplaced.status = {.state = TaskState::kShutdown, .error = "no suitable node"};
  c.put(Kind::kTask, unplaced);
  size_t min_count = 3;
  c.on_write = [&](const Store&) {
    const auto serves = [](const ClusterTask& task) { return task.serving && Cluster::is_up(task); };
    min_count = std::min(min_count, c.tasks(id, serves).size());
  };
  s.task.container.image = "image:2";
  c.update(id, s);
  for (int i = 0; i < 30; ++i) {
    c.reconcile_once();
    c.reconcile_once();
    c.step_agents();
  }
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  CHECK(min_count == 2);
}

}  // namespace panal
