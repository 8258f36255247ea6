#include "swarm/orchestrator/replica_count.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

TEST_CASE("replicas: a global service does not count a node while it is down") {
  Cluster c;
  for (const char* name : {"a", "b", "c"}) c.node(name);
  ServiceSpec spec = c.spec("agent", 1);
  spec.mode = ServiceMode::kGlobal;
  const auto id = c.service(spec);
  const auto shown = [&] {
    c.settle();
    const ReplicaCount count = count_replicas(c.store, c.store.services.at(id));
    return std::to_string(count.running) + "/" + std::to_string(count.desired);
  };
  const auto stranded = [&](const ClusterTask& t) { return is_stranded(c.store, t); };
  CHECK(shown() == "3/3");

  c.state("c", NodeState::kDown);
  CHECK(shown() == "2/2");
  REQUIRE(c.tasks(id, stranded).size() == 1);
  CHECK(c.tasks(id, stranded)[0].node_id == "c");

  c.state("c", NodeState::kReady);
  CHECK(shown() == "3/3");
  CHECK(c.tasks(id, stranded).empty());
  CHECK(c.tasks(id).size() == 3);
}

TEST_CASE("replicas: a replicated service desires its replicas even if no node is up") {
  Cluster c;
  c.node("a");
  const auto id = c.service(c.spec("web", 2));
  c.settle();
  c.state("a", NodeState::kDown);
  c.settle();
  const ReplicaCount count = count_replicas(c.store, c.store.services.at(id));
  CHECK(count.running == 0);
  CHECK(count.desired == 2);
}

}  // namespace panal
