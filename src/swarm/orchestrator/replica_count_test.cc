#include "swarm/orchestrator/replica_count.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

TEST_CASE("replicas: a global service does not count a node while it is down") {
  Cluster c;
  for (const char* name : {"a", "b", "c"}) c.add_node(name);
  ServiceSpec spec = c.make_spec("agent", 1);
  spec.mode = ServiceMode::kGlobal;
  const auto id = c.add_service(spec);
  const auto replicas_column = [&] {
    c.settle();
    const ReplicaCount count = count_replicas(c.store, c.store.services.at(id));
    return std::to_string(count.running) + "/" + std::to_string(count.desired);
  };
  const auto stranded = [&](const ClusterTask& task) { return is_stranded(c.store, task); };
  CHECK(replicas_column() == "3/3");

  c.set_state("c", NodeState::kDown);
  CHECK(replicas_column() == "2/2");
  REQUIRE(c.tasks(id, stranded).size() == 1);
  CHECK(c.tasks(id, stranded)[0].node_id == "c");

  c.set_state("c", NodeState::kReady);
  CHECK(replicas_column() == "3/3");
  CHECK(c.tasks(id, stranded).empty());
  CHECK(c.tasks(id).size() == 3);
}

TEST_CASE("replicas: a replicated service desires its replicas even if no node is up") {
  Cluster c;
  c.add_node("a");
  const auto id = c.add_service(c.make_spec("web", 2));
  c.settle();
  c.set_state("a", NodeState::kDown);
  c.settle();
  const ReplicaCount count = count_replicas(c.store, c.store.services.at(id));
  CHECK(count.running == 0);
  CHECK(count.desired == 2);
}

}  // namespace panal
