#include "swarm/scheduler/scheduler.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

static std::map<std::string, size_t> tasks_per_node(const Cluster& c, const std::string& id) {
  std::map<std::string, size_t> out;
  for (const auto& task : c.running(id)) ++out[task.node_id];
  return out;
}
static std::string pending_error(const Cluster& c, const std::string& id) {
  const auto waiting = c.tasks(id, [](const ClusterTask& task) { return task.node_id.empty(); });
  return waiting.empty() ? "" : waiting[0].status.error;
}
static void set_zone(Cluster& c, const std::string& node, const std::string& zone) {
  Node n = c.store.nodes.at(node);
  n.spec.labels["zone"] = zone;
  c.put(Kind::kNode, n);
}

TEST_CASE("tasks spread evenly over nodes") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  c.add_node("c");
  const auto id = c.add_service(c.make_spec("web", 9));
  c.settle();
  CHECK(tasks_per_node(c, id) == std::map<std::string, size_t>{{"a", 3}, {"b", 3}, {"c", 3}});
  const auto other = c.add_service(c.make_spec("api", 3));
  c.settle();
  CHECK(tasks_per_node(c, other) == std::map<std::string, size_t>{{"a", 1}, {"b", 1}, {"c", 1}});
}

TEST_CASE("a service's own tasks outrank the node's total load") {
  Cluster c;
  c.add_node("a");
  c.add_service(c.make_spec("old", 4));
  c.settle();
  c.add_node("b");
  const auto id = c.add_service(c.make_spec("web", 4));
  c.settle();
  CHECK(tasks_per_node(c, id) == std::map<std::string, size_t>{{"a", 2}, {"b", 2}});
}

TEST_CASE("a spread preference outranks the spread over nodes") {
  Cluster c;
  for (const auto* node : {"a1", "a2", "a3", "b1"}) {
    c.add_node(node);
    set_zone(c, node, std::string(1, node[0]));
  }
  ServiceSpec s = c.make_spec("web", 6);
  s.task.placement.spread = {"node.labels.zone"};
  const auto id = c.add_service(s);
  c.settle();
  CHECK(tasks_per_node(c, id) == std::map<std::string, size_t>{{"a1", 1}, {"a2", 1}, {"a3", 1}, {"b1", 3}});
}

TEST_CASE("an outer preference is balanced before an inner one") {
  Cluster c;
  for (const auto* n : {"a1", "a2", "b1"}) {
    c.add_node(n);
    Node node = c.store.nodes.at(n);
    node.spec.labels = {{"zone", std::string(1, n[0])}, {"rack", n}};
    c.put(Kind::kNode, node);
  }
  ServiceSpec s = c.make_spec("web", 8);
  s.task.placement.spread = {"node.labels.zone", "node.labels.rack"};
  const auto id = c.add_service(s);
  c.settle();
  CHECK(tasks_per_node(c, id) == std::map<std::string, size_t>{{"a1", 2}, {"a2", 2}, {"b1", 4}});
}

TEST_CASE("reservations never exceed a node's resources, and pending tasks report why") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");  // each has four CPUs
  ServiceSpec s = c.make_spec("web", 6);
  s.task.reservations.nano_cpus = 1'500'000'000;
  const auto id = c.add_service(s);
  c.settle();
  CHECK(tasks_per_node(c, id) == std::map<std::string, size_t>{{"a", 2}, {"b", 2}});
  CHECK(pending_error(c, id) ==
        "no suitable node: 2 nodes lack 1.5 free CPUs (insufficient resources on 2 nodes)");
  c.scale(id, 4);
  c.settle();
  ServiceSpec memory = c.make_spec("big", 3);
  memory.task.reservations.memory_bytes = 5LL << 30;
  const auto big = c.add_service(memory);
  c.settle();
  CHECK(c.running(big).size() == 2);
}

TEST_CASE("max replicas per node") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  ServiceSpec s = c.make_spec("web", 5);
  s.task.placement.max_replicas = 2;
  const auto id = c.add_service(s);
  c.settle();
  CHECK(tasks_per_node(c, id) == std::map<std::string, size_t>{{"a", 2}, {"b", 2}});
  CHECK(pending_error(c, id) ==
        "no suitable node: 2 nodes have reached the limit of 2 replicas per node (max replicas per node "
        "limit exceed "
        "on 2 nodes)");
}

TEST_CASE("a host port has one task at a time, and is released when that task ends") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  ServiceSpec s = c.make_spec("web", 3);
  s.ports = {PortConfig{.mode = PublishMode::kHost, .target = 80, .published = 8080}};
  const auto id = c.add_service(s);
  c.settle();
  CHECK(tasks_per_node(c, id) == std::map<std::string, size_t>{{"a", 1}, {"b", 1}});
  CHECK(pending_error(c, id) ==
        "no suitable node: 2 nodes have port 8080/tcp in use (host-mode port already in use on 2 nodes)");
  c.scale(id, 2);
  c.settle();
  s.replicas = 2;
  s.task.container.image = "image:2";
  c.update(id, s);
  c.settle();
  CHECK(tasks_per_node(c, id) == std::map<std::string, size_t>{{"a", 1}, {"b", 1}});
  for (const auto& task : c.running(id)) CHECK(task.spec.container.image == "image:2");
}

TEST_CASE("a global task is not blocked by its own reservations") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  ServiceSpec s = c.make_spec("agent", 1);
  s.mode = ServiceMode::kGlobal;
  s.ports = {PortConfig{.mode = PublishMode::kHost, .target = 80, .published = 8080}};
  const auto ports = c.add_service(s);
  s = c.make_spec("big", 1);
  s.mode = ServiceMode::kGlobal;
  s.task.reservations.nano_cpus = 3'000'000'000;
  const auto cpus = c.add_service(s);
  s = c.make_spec("one", 1);
  s.mode = ServiceMode::kGlobal;
  s.task.placement.max_replicas = 1;
  const auto one = c.add_service(s);
  c.settle();
  CHECK(tasks_per_node(c, ports) == std::map<std::string, size_t>{{"a", 1}, {"b", 1}});
  CHECK(tasks_per_node(c, cpus) == std::map<std::string, size_t>{{"a", 1}, {"b", 1}});
  CHECK(tasks_per_node(c, one) == std::map<std::string, size_t>{{"a", 1}, {"b", 1}});
}

TEST_CASE("the error of a pending task counts the nodes for each reason") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  c.add_node("c");
  c.set_availability("a", Availability::kDrain);
  set_zone(c, "b", "x");
  ServiceSpec s = c.make_spec("web", 1);
  s.task.placement.constraints = {"node.labels.zone==x"};
  s.task.reservations.nano_cpus = 64'000'000'000;
  const auto id = c.add_service(s);
  c.settle();
  CHECK(
      pending_error(c, id) ==
      "no suitable node: 1 node is drained, 1 node lacks 64 free CPUs, 1 node lacks label zone=x (1 node not "
      "available for new tasks; scheduling constraints not satisfied on 1 "
      "node; insufficient resources on 1 node)");
  Cluster empty;
  const auto unschedulable = empty.add_service(empty.make_spec("web", 1));
  empty.settle();
  CHECK(pending_error(empty, unschedulable) == "no suitable node");
}

TEST_CASE("a pending task causes no further writes, and is scheduled when a node joins") {
  Cluster c;
  const auto id = c.add_service(c.make_spec("web", 2));
  c.settle();
  CHECK(c.plan().empty());
  c.add_node("a");
  c.settle();
  CHECK(c.running(id).size() == 2);
}

TEST_CASE("a node where the service keeps failing is avoided") {
  Cluster c;
  c.add_node("bad");
  c.should_fail = [](const ClusterTask& task) { return task.node_id == "bad"; };
  ServiceSpec s = c.make_spec("web", 3);
  s.task.restart.delay = 1'000'000'000;
  const auto id = c.add_service(s);
  c.settle(20s);
  c.add_node("good");
  c.settle(2min);
  CHECK(tasks_per_node(c, id) == std::map<std::string, size_t>{{"good", 3}});
}

TEST_CASE("tasks whose constraints no longer hold move") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  set_zone(c, "a", "x");
  set_zone(c, "b", "x");
  ServiceSpec s = c.make_spec("web", 4);
  s.task.placement.constraints = {"node.labels.zone == x"};
  const auto id = c.add_service(s);
  c.settle();
  set_zone(c, "a", "y");
  c.settle();
  CHECK(tasks_per_node(c, id) == std::map<std::string, size_t>{{"b", 4}});
}

}  // namespace panal
