#include "swarm/scheduler/pending_reason.h"

#include <doctest/doctest.h>

#include "swarm/testing/fake_cluster_test.h"

namespace panal::test {
namespace {

/// The first task of a service that waits, and why.
std::optional<Waiting> why(Cluster& c, const std::string& service) {
  WaitingReasons reasons(c.store, c.now);
  for (const auto& id : c.store.by.tasks_of(service))
    if (auto found = reasons.of(*c.store.task(id))) return found;
  return std::nullopt;
}

std::string shown(const std::optional<Waiting>& w) {
  if (!w) return "";
  std::string out = w->code;
  for (const auto& n : w->nodes) out += " " + n.node_id + ":" + n.obstacle.code + "(" + n.obstacle.what + ")";
  for (const auto& command : w->help) out += " | " + command;
  return out;
}

}  // namespace

TEST_CASE("why a task waits: a constraint, and the command for the nearest node") {
  Cluster c;
  c.node("a");
  c.node("b");
  c.available("b", Availability::kDrain);
  ServiceSpec spec = c.spec("web", 1);
  spec.task.placement.constraints = {"node.labels.disk==fast one"};
  const std::string id = c.service(spec);
  c.settle();
  CHECK(shown(why(c, id)) ==
        "no-node a:constraint(node.labels.disk==fast one) b:drained() | docker node update --label-add "
        "'disk=fast one' a");
  Node fits = c.store.nodes.at("a");
  fits.spec.labels["disk"] = "fast one";
  c.put(Kind::kNode, fits);
  c.settle();
  CHECK(!why(c, id));
}

TEST_CASE("why a task waits: memory, with what is free and what it needs") {
  Cluster c;
  c.node("a");
  ServiceSpec spec = c.spec("db", 2);
  spec.task.reservations.memory_bytes = 5ll << 30;
  const std::string id = c.service(spec);
  c.settle();
  const auto waiting = why(c, id);
  REQUIRE(waiting);
  CHECK(waiting->nodes.at(0).obstacle == Obstacle{"memory", "", 3.0 * (1 << 30), 5.0 * (1 << 30)});
  CHECK(waiting->help == std::vector<std::string>{"docker service update --reserve-memory 3072m db"});
}

TEST_CASE("why a task waits: replicas on a node, host ports") {
  Cluster c;
  c.node("a");
  ServiceSpec spread = c.spec("one", 2);
  spread.task.placement.max_replicas = 1;
  const std::string one = c.service(spread);
  ServiceSpec ported = c.spec("port", 2);
  ported.ports = {{.mode = "host", .target = 80, .published = 80}};
  const std::string port = c.service(ported);
  c.settle();
  CHECK(shown(why(c, one)) == "no-node a:replicas() | docker service update --replicas-max-per-node 2 one");
  CHECK(shown(why(c, port)) == "no-node a:port(80/tcp)");
}

TEST_CASE("why a task waits: a large cluster names some nodes and counts the rest") {
  Cluster c;
  for (int i = 0; i < 40; ++i) c.node("n" + std::to_string(i));
  ServiceSpec spec = c.spec("web", 1);
  spec.task.placement.constraints = {"node.role==nothing"};
  const std::string id = c.service(spec);
  c.settle();
  const auto waiting = why(c, id);
  REQUIRE(waiting);
  CHECK(waiting->nodes.size() == WaitingReasons::kNodes);
  CHECK(waiting->more == 40 - WaitingReasons::kNodes);
}

TEST_CASE("why a task waits: for its pause after a failure") {
  Cluster c;
  c.node("a");
  c.breaks = [](const ClusterTask&) { return true; };
  ServiceSpec spec = c.spec("web", 1);
  spec.task.restart.delay = 60'000'000'000;
  const std::string id = c.service(spec);
  c.settle_now();
  const auto waiting = why(c, id);
  REQUIRE(waiting);
  CHECK(waiting->code == "pause");
  CHECK(waiting->until > c.now);
}

}  // namespace panal::test
