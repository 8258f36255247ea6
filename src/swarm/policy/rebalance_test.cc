#include "swarm/policy/rebalance.h"

#include "swarm/orchestrator/rollout.h"
#include "swarm/spec/policies.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static ServiceSpec movable(Cluster& c, const std::string& name, uint64_t replicas) {
  ServiceSpec s = c.spec(name, replicas);
  s.labels[kRebalance] = "yes";
  return s;
}

TEST_CASE("a new node gets its share: one task at a time, and never fewer than wanted run") {
  Cluster c;
  c.node("a");
  c.node("b");
  const auto id = c.service(movable(c, "web", 6));
  c.settle();
  c.node("c");
  size_t fewest = 6, most = 0;
  c.check = [&](const Store&) {
    const auto serves = [](const ClusterTask& t) { return Cluster::up(t) && t.serving; };
    fewest = std::min(fewest, c.tasks(id, serves).size());
    most = std::max(most, c.tasks(id, [](const ClusterTask& t) { return !terminal(t.status.state); }).size());
  };
  c.settle(20s);
  CHECK(c.on("c", id) == 0);  // it may vanish again
  c.settle();
  CHECK((c.on("a", id) == 2 && c.on("b", id) == 2 && c.on("c", id) == 2));
  CHECK(fewest == 6);
  CHECK(most == 7);
  for (const auto& t : c.running(id)) CHECK(t.relieves.empty());
}

TEST_CASE("services that do not ask stay, and so does a difference of one") {
  Cluster c;
  c.node("a");
  const auto still = c.service(c.spec("still", 4)), odd = c.service(movable(c, "odd", 1));
  c.settle();
  c.node("b");
  c.settle();
  CHECK(c.on("a", still) == 4);
  CHECK(c.on("a", odd) == 1);  // one copy, stop-first: it may be a database
}

TEST_CASE("single tasks that may have a successor beside them move to an empty node, until it is as full") {
  Cluster c;
  c.node("a");
  for (const char* name : {"p", "q", "r", "s", "t", "u"}) {
    ServiceSpec s = movable(c, name, 1);
    s.update = UpdateConfig{.order = "start-first"};
    Mount files;
    files.type = "volume";
    files.target = "/files";
    if (*name == 'u') s.task.container.mounts = {files};
    c.service(s);
  }
  c.settle();
  c.node("b");
  c.settle();
  CHECK((c.on("a") == 3 && c.on("b") == 3));
  CHECK(c.on("a", "service-u") == 1);
}

TEST_CASE("no task moves for a job, which may run elsewhere the next time") {
  Cluster c;
  c.node("a");
  c.node("b");
  const auto id = c.service(movable(c, "web", 3));
  c.settle();
  const std::string crowded = c.on("a", id) == 2 ? "a" : "b";
  ServiceSpec job = c.spec("job", 1);
  job.mode = ServiceMode::kReplicatedJob;
  job.total_completions = job.max_concurrent = 5;
  job.task.placement.constraints = {"node.hostname==" + crowded};
  c.service(job);
  c.settle();
  CHECK(c.on(crowded) == 7);
  CHECK(c.on(crowded, id) == 2);
}

TEST_CASE("a move that fails leaves the old task where it was") {
  Cluster c;
  c.node("a");
  const auto id = c.service(movable(c, "web", 4));
  c.settle();
  c.breaks = [](const ClusterTask& t) { return t.node_id == "b"; };
  c.node("b");
  c.settle(2min);
  CHECK(c.running(id).size() == 4);
  CHECK(c.on("a", id) == 4);
  c.breaks = [](const ClusterTask&) { return false; };
  c.settle(20min);
  CHECK(c.on("b", id) == 2);
}

/// Node b has joined, and a task of the service has its place there.
static std::string begin_to_move(Cluster& c, uint64_t replicas) {
  c.node("a");
  const auto id = c.service(movable(c, "web", replicas));
  c.settle();
  c.node("b");
  c.settle(0s);
  c.now += 5min;
  REQUIRE(c.take_step());
  while (c.decide()) {
  }
  return id;
}

TEST_CASE("an update that pauses while a task moves keeps no other service from moving") {
  Cluster c;
  const auto id = begin_to_move(c, 4);
  c.act(8);
  REQUIRE(!c.store.by.relieving("").empty());
  ServiceSpec broken = c.store.services.at(id).spec;
  broken.task.container.image = "broken";
  c.breaks = [](const ClusterTask& t) { return t.spec.container.image == "broken"; };
  c.update(id, broken);
  c.settle();
  REQUIRE(is_paused(c.store.services.at(id)));
  CHECK(c.store.by.relieving("").empty());
}

TEST_CASE(
    "an update replaces one task at a time, also where one should have moved and its new node vanished") {
  Cluster c;
  const auto id = begin_to_move(c, 3);
  c.remove(Kind::kNode, "b");
  c.settle();
  size_t fewest = 3;
  c.check = [&](const Store&) {
    const auto serves = [](const ClusterTask& t) { return Cluster::up(t) && t.serving; };
    fewest = std::min(fewest, c.tasks(id, serves).size());
  };
  ServiceSpec next = c.store.services.at(id).spec;
  next.task.container.image = "next";
  c.update(id, next);
  for (int i = 0; i < 200; ++i) {
    while (c.decide()) {
    }
    c.act();
  }
  c.settle();
  CHECK(c.update_state(id) == "completed");
  CHECK(fewest == 2);
}

static void ask(Cluster& c, const std::string& id) {
  Service s = c.store.services.at(id);
  s.spreading = Spreading{.started = c.now};
  c.put(Kind::kService, std::move(s));
}

TEST_CASE("by hand: a service without the label is spread once, at once, and it comes to an end") {
  Cluster c;
  c.node("a");
  const auto id = c.service(c.spec("web", 4)), other = c.service(c.spec("other", 4));
  c.settle();
  c.node("b");
  c.settle();
  CHECK(c.on("b") == 0);
  size_t fewest = 4;
  c.check = [&](const Store&) { fewest = std::min(fewest, c.running(id).size()); };
  ask(c, id);
  c.settle(5s);
  CHECK((c.on("a", id) == 2 && c.on("b", id) == 2));
  CHECK(c.on("b", other) == 0);
  CHECK(fewest == 4);
  const Spreading& done = *c.store.services.at(id).spreading;
  CHECK((done.completed != WallTime{} && done.moved == 2 && done.failure.empty()));
  CHECK(c.store.by.asking(kRebalance).empty());
}

TEST_CASE("by hand: a task that fails on the new node ends it, and the service stays whole") {
  Cluster c;
  c.node("a");
  const auto id = c.service(c.spec("web", 4));
  c.settle();
  c.breaks = [](const ClusterTask& t) { return t.node_id == "b"; };
  c.node("b");
  ask(c, id);
  c.settle(2min);
  CHECK(c.on("a", id) == 4);
  CHECK(c.store.services.at(id).spreading->failure.starts_with("a task failed on b: "));
}

TEST_CASE("by hand: the only task of a service that may be a database stays, and the user hears why") {
  Cluster c;
  Service db;
  db.spec = c.spec("db", 1);
  CHECK(check_movable(db).error().message.contains("--update-order start-first"));
  db.spec.update = UpdateConfig{.order = "start-first"};
  CHECK(check_movable(db).has_value());
  db.spec.task.container.mounts.emplace_back().type = "volume";
  CHECK(check_movable(db).error().message.contains("it mounts files on its node"));
  db.spec.replicas = 2;
  CHECK(check_movable(db).has_value());
  db.spec.mode = ServiceMode::kGlobal;
  CHECK(!check_movable(db).has_value());
}

}  // namespace panal
