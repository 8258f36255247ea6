// What never runs twice, and what starts at once.
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

// The most containers of the service that could run at one moment.
struct Copies {
  Copies(Cluster& c, std::string id) : cluster(c) {
    c.check = [this, id](const Store&) {
      const auto may_run = [this](const ClusterTask& t) {
        const Node* n = cluster.store.node(t.node_id);
        return t.status.state >= TaskState::kAssigned && !terminal(t.status.state) && n &&
               n->state != NodeState::kDown;
      };
      most = std::max(most, cluster.tasks(id, may_run).size());
    };
  }
  ~Copies() {
    cluster.check = [](const Store&) {};
  }
  Cluster& cluster;
  size_t most = 0;
};

TEST_CASE("a single replica never runs twice: drained, updated, moved by a label, scaled to zero and back") {
  Cluster c;
  c.node("a");
  c.node("b");
  const auto id = c.service(c.spec("db", 1));
  c.settle();
  const Copies copies(c, id);
  const auto where = [&] {
    REQUIRE(c.running(id).size() == 1);
    return c.running(id)[0].node_id;
  };
  const std::string first = where();
  c.available(first, Availability::kDrain);
  c.settle();
  CHECK(where() != first);
  c.available(first, Availability::kActive);
  ServiceSpec s = c.store.services.at(id).spec;
  s.task.container.image = "image:2";
  c.update(id, s);
  c.settle();
  s.task.placement.constraints = {"node.id==" + first};
  c.update(id, s);
  c.settle();
  CHECK(where() == first);
  c.scale(id, 0);
  for (int i = 0; i < 3; ++i) c.decide();
  c.tables_at = c.store.index;
  c.decide();  // told to stop, and still running
  c.scale(id, 1);
  c.settle();
  CHECK(where() == first);
  c.state(first, NodeState::kDown);
  c.state(first, NodeState::kReady);
  c.settle();
  CHECK(copies.most == 1);
}

TEST_CASE("a single replica runs on until its next node has the image, and the next one goes there") {
  Cluster c;
  for (const char* id : {"a", "b", "c"}) c.node(id);
  const auto id = c.service(c.spec("db", 1));
  c.settle();
  const std::string first = c.running(id)[0].node_id;
  std::string asked;
  bool fetched = false;
  c.next_has_image = [&](const ClusterTask& t) {
    asked = t.next_node;
    return fetched;
  };
  const auto check_moves = [&] {
    const std::string before = c.running(id)[0].meta.id;
    c.settle_now();
    REQUIRE(c.running(id).size() == 1);
    CHECK(c.running(id)[0].meta.id == before);
    CHECK(c.running(id)[0].serving);
    c.service(c.spec("other-" + std::to_string(c.store.index), 2));  // other nodes have less to do now
    c.settle_now();
    fetched = true;
    c.now += 1s;
    c.settle();
    REQUIRE(c.running(id).size() == 1);
    CHECK(c.running(id)[0].meta.id != before);
    CHECK(c.running(id)[0].node_id == asked);
    CHECK(c.running(id)[0].next_node.empty());
    fetched = false;
  };
  c.available(first, Availability::kDrain);
  check_moves();
  CHECK(asked != first);
  ServiceSpec s = c.store.services.at(id).spec;
  s.task.container.image = "image:2";
  c.update(id, s);
  check_moves();
}

TEST_CASE("a single replica that no node would take stops at once when its own is drained") {
  Cluster c;
  c.node("a");
  const auto id = c.service(c.spec("db", 1));
  c.settle();
  c.next_has_image = [](const ClusterTask&) { return false; };
  c.available("a", Availability::kDrain);
  c.settle();
  CHECK(c.running(id).empty());
}

TEST_CASE("a single replica that is start-first, and several, serve without a gap when a node is drained") {
  for (const uint64_t replicas : {1, 3}) {
    Cluster c;
    c.node("a");
    c.node("b");
    ServiceSpec s = c.spec("web", replicas);
    if (replicas == 1) s.update = UpdateConfig{.order = "start-first"};
    const auto id = c.service(s);
    c.settle();
    size_t least = replicas;
    c.check = [&](const Store&) {
      least = std::min(least,
                       c.tasks(id, [](const ClusterTask& t) { return Cluster::up(t) && t.serving; }).size());
    };
    c.available(c.running(id)[0].node_id, Availability::kDrain);
    c.settle();
    CHECK(least == replicas);
    c.check = [](const Store&) {};
  }
}

TEST_CASE("scaled down and soon up again: new tasks start at once, beside those that are still stopping") {
  Cluster c;
  c.node("a");
  const auto id = c.service(c.spec("web", 4));
  c.settle();
  c.scale(id, 2);
  c.decide();
  c.tables_at = c.store.index;
  c.decide();
  const auto stopping = c.tasks(id, [](const ClusterTask& t) {
    return t.status.state == TaskState::kRunning && t.desired > TaskState::kRunning;
  });
  REQUIRE(stopping.size() == 2);
  c.scale(id, 4);
  c.decide();
  const auto fresh = c.tasks(id, [](const ClusterTask& t) { return t.status.state == TaskState::kAssigned; });
  REQUIRE(fresh.size() == 2);
  for (const auto& t : fresh)
    for (const auto& old : stopping) CHECK(t.slot != old.slot);
  c.settle();
  CHECK(c.running(id).size() == 4);
}

TEST_CASE("attempts are counted within the restart window, not by the length of a life") {
  TaskRestartPolicy policy;
  policy.max_attempts = 3;
  policy.delay = 0;
  policy.window = 60'000'000'000;
  for (const Duration life : {Duration(10s), Duration(30s)}) {
    Cluster c;
    c.node("a");
    ServiceSpec s = c.spec("web", 1);
    s.task.restart = policy;
    const auto id = c.service(s);
    c.settle_now();
    size_t lives = 1;
    for (int i = 0; i < 10 && !c.running(id).empty(); ++i, ++lives) {
      c.now += life;
      c.breaks = [](const ClusterTask&) { return true; };
      c.act();
      c.breaks = [](const ClusterTask&) { return false; };
      c.settle_now();
    }
    CHECK(lives == (life == 10s ? 5 : 11));  // three restarts within a minute, the fourth failure is the last
  }
}

TEST_CASE("a history of -1 forgets nothing") {
  Cluster c;
  c.node("a");
  c.keep_history(-1);
  const auto id = c.service(c.spec("web", 1));
  for (int i = 0; i < 9; ++i) {
    c.settle();
    ServiceSpec s = c.store.services.at(id).spec;
    s.task.force_update = static_cast<uint64_t>(i + 1);
    c.update(id, s);
  }
  c.settle();
  CHECK(c.tasks(id).size() == 10);
}

TEST_CASE("a task that outlived one which was to take its place is updated in a turn of its own") {
  Cluster c;
  c.node("a");
  ServiceSpec s = c.spec("web", 3);
  const auto id = c.service(s);
  c.settle();
  ClusterTask unplaced = c.tasks(id, [](const ClusterTask& t) { return t.slot == 1; }).front();
  unplaced.meta.id = "unplaced";  // as a drain that was called off leaves it
  unplaced.node_id.clear();
  unplaced.came_up = {};
  unplaced.serving = false;
  unplaced.desired = TaskState::kShutdown;
  unplaced.status = {.state = TaskState::kShutdown, .error = "no suitable node"};
  c.put(Kind::kTask, unplaced);
  size_t fewest = 3;
  c.check = [&](const Store&) {
    const auto serves = [](const ClusterTask& t) { return t.serving && Cluster::up(t); };
    fewest = std::min(fewest, c.tasks(id, serves).size());
  };
  s.task.container.image = "image:2";
  c.update(id, s);
  for (int i = 0; i < 30; ++i) {
    c.decide();
    c.decide();
    c.act();
  }
  c.settle(1min);
  CHECK(c.update_state(id) == "completed");
  CHECK(fewest == 2);
}

}  // namespace panal
