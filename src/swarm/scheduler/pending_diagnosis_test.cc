#include "swarm/scheduler/pending_diagnosis.h"

#include <doctest/doctest.h>

#include "swarm/testing/fake_cluster_test.h"

namespace panal::test {
namespace {

// Returns the reason of the service's first pending task.
std::optional<PendingDiagnosis> first_reason(Cluster& c, const std::string& service) {
  PendingDiagnoser diagnoser(c.store, c.now);
  for (const auto& id : c.store.indexes.tasks_by_service(service))
    if (auto found = diagnoser.explain(*c.store.task(id))) return found;
  return std::nullopt;
}

std::string summarize(const std::optional<PendingDiagnosis>& reason) {
  if (!reason) return "";
  std::string out(name_of(reason->code));
  for (const auto& node : reason->nodes)
    out += " " + node.node_id + ":" + std::string(name_of(node.obstacle.code)) + "(" + node.obstacle.detail +
           ")";
  for (const auto& command : reason->commands) out += " | " + command;
  return out;
}

}  // namespace

TEST_CASE("pending reason: a constraint, with a command for the closest node") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  c.set_availability("b", Availability::kDrain);
  ServiceSpec spec = c.make_spec("web", 1);
  spec.task.placement.constraints = {"node.labels.disk==fast one"};
  const std::string id = c.add_service(spec);
  c.settle();
  CHECK(summarize(first_reason(c, id)) ==
        "no-node a:constraint(node.labels.disk==fast one) b:drained() | docker node update --label-add "
        "'disk=fast one' a");
  Node labelled = c.store.nodes.at("a");
  labelled.spec.labels["disk"] = "fast one";
  c.put(Kind::kNode, labelled);
  c.settle();
  CHECK(!first_reason(c, id));
}

TEST_CASE("pending reason: memory, with the free and the needed amount") {
  Cluster c;
  c.add_node("a");
  ServiceSpec spec = c.make_spec("db", 2);
  spec.task.reservations.memory_bytes = 5LL << 30;
  const std::string id = c.add_service(spec);
  c.settle();
  const auto waiting = first_reason(c, id);
  REQUIRE(waiting);
  CHECK(waiting->nodes.at(0).obstacle ==
        Obstacle{ObstacleCode::kMemory, "", 3.0 * (1 << 30), 5.0 * (1 << 30)});
  CHECK(waiting->commands == std::vector<std::string>{"docker service update --reserve-memory 3072m db"});
}

TEST_CASE("pending reason: the replica limit and host ports") {
  Cluster c;
  c.add_node("a");
  ServiceSpec spread = c.make_spec("one", 2);
  spread.task.placement.max_replicas = 1;
  const std::string one = c.add_service(spread);
  ServiceSpec with_port = c.make_spec("port", 2);
  with_port.ports = {{.mode = PublishMode::kHost, .target = 80, .published = 80}};
  const std::string port = c.add_service(with_port);
  c.settle();
  CHECK(summarize(first_reason(c, one)) ==
        "no-node a:replicas() | docker service update --replicas-max-per-node 2 one");
  CHECK(summarize(first_reason(c, port)) == "no-node a:port(80/tcp)");
}

TEST_CASE("pending reason: in a large cluster, some nodes are listed and the rest counted") {
  Cluster c;
  for (int i = 0; i < 40; ++i) c.add_node("n" + std::to_string(i));
  ServiceSpec spec = c.make_spec("web", 1);
  spec.task.placement.constraints = {"node.role==nothing"};
  const std::string id = c.add_service(spec);
  c.settle();
  const auto waiting = first_reason(c, id);
  REQUIRE(waiting);
  CHECK(waiting->nodes.size() == PendingDiagnoser::kMaxNodes);
  CHECK(waiting->omitted_nodes == 40 - PendingDiagnoser::kMaxNodes);
}

TEST_CASE("pending reason: the restart delay") {
  Cluster c;
  c.add_node("a");
  c.should_fail = [](const ClusterTask&) { return true; };
  ServiceSpec spec = c.make_spec("web", 1);
  spec.task.restart.delay = 60'000'000'000;
  const std::string id = c.add_service(spec);
  c.settle_now();
  const auto waiting = first_reason(c, id);
  REQUIRE(waiting);
  CHECK(waiting->code == PendingCode::kRestartDelay);
  CHECK(waiting->until > c.now);
}

TEST_CASE("pending reason: a constraint that no node meets, with the real values") {
  Cluster c;
  c.add_node("a");
  c.add_node("b");
  ServiceSpec spec = c.make_spec("web", 1);
  spec.task.placement.constraints = {"node.hostname == c"};
  const std::string id = c.add_service(spec);
  c.settle();
  const auto waiting = first_reason(c, id);
  REQUIRE((waiting && waiting->unmet_constraint));
  CHECK(waiting->commands.at(0) == "docker service update --constraint-rm 'node.hostname == c' web");
  CHECK(waiting->unmet_constraint->explanation.ends_with("these values: a, b."));

  c.add_node("c");
  c.set_availability("c", Availability::kDrain);
  CHECK(first_reason(c, id)->commands ==
        std::vector<std::string>{"docker node update --availability active c"});
}

TEST_CASE("pending reason: a label constraint of a service with a cluster volume") {
  Cluster c;
  c.add_node("a");
  ServiceSpec spec = c.make_spec("db", 1);
  spec.task.placement.constraints = {"node.labels.disk==ssd"};
  const std::string id = c.add_service(spec);
  c.settle();
  ClusterTask task = *c.store.task(*c.store.indexes.tasks_by_service(id).begin());
  Mount& mount = task.spec.container.mounts.emplace_back();
  mount.type = "volume";
  mount.source = "data";
  mount.driver_name = "panal";
  CHECK(PendingDiagnoser(c.store, c.now).explain(task)->commands.at(0) ==
        "docker node update --label-add disk=ssd a");
}

}  // namespace panal::test
