#include "swarm/orchestrator/history.h"

#include "swarm/testing/fake_cluster_test.h"

namespace panal {
using test::Cluster;

TEST_CASE("history: replicas that are scaled away are deleted") {
  Cluster c;
  c.add_node("a");
  const auto id = c.add_service(c.make_spec("web", 3));
  c.settle();
  for (const uint64_t replicas : {1, 0, 2, 0}) {
    c.scale(id, replicas);
    c.settle();
    CHECK(c.tasks(id).size() == replicas);
    CHECK(c.running(id).size() == replicas);
  }
}

TEST_CASE("history: failed tasks outlive a scale to zero, and their slot can be used again") {
  Cluster c;
  c.add_node("a");
  c.should_fail = [](const ClusterTask& task) { return task.attempt < 2; };
  const auto id = c.add_service(c.make_spec("web", 1));
  c.settle();
  c.scale(id, 0);
  c.settle();
  REQUIRE(c.tasks(id).size() == 2);
  for (const auto& task : c.tasks(id)) CHECK(has_self_terminated(task));

  c.should_fail = [](const ClusterTask&) { return false; };
  c.scale(id, 1);
  c.settle();
  REQUIRE(c.running(id).size() == 1);
  CHECK(c.running(id)[0].slot == 1);
}

TEST_CASE("history: a surplus replica on a node that is down stays until the node reports its end") {
  Cluster c;
  c.add_node("a");
  const auto id = c.add_service(c.make_spec("web", 2));
  c.settle();
  c.scale(id, 0);
  c.set_state("a", NodeState::kDown);
  c.settle();
  CHECK(c.tasks(id).size() == 2);
  c.set_state("a", NodeState::kReady);
  c.settle();
  CHECK(c.tasks(id).empty());
}

}  // namespace panal
