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

// Returns the positions in their series of the failed tasks that the store still has.
static std::set<uint64_t> kept_failure_positions(const Cluster& c, const std::string& service_id) {
  std::set<uint64_t> positions;
  for (const auto& task : c.tasks(service_id, has_self_terminated)) positions.insert(task.attempt);
  return positions;
}

TEST_CASE("history: a crash loop keeps its first failure if the limit also has room for the latest") {
  const std::map<int64_t, std::set<uint64_t>> kept_by_limit = {
      {0, {}}, {1, {}}, {2, {7}}, {3, {0, 7}}, {5, {0, 5, 6, 7}}};
  for (const ServiceMode mode : {ServiceMode::kReplicated, ServiceMode::kGlobal})
    for (const auto& [limit, kept] : kept_by_limit) {
      Cluster c;
      c.add_node("a");
      c.set_history_limit(limit);
      c.should_fail = [](const ClusterTask& task) { return task.attempt < 8; };
      ServiceSpec spec = c.make_spec("web", 1);
      spec.mode = mode;
      const auto id = c.add_service(spec);
      c.settle();
      REQUIRE(c.running(id).size() == 1);
      const bool is_expected = kept_failure_positions(c, id) == kept;
      CHECK(is_expected);
    }
}

TEST_CASE("history: a stable run begins a new series of failures") {
  Cluster c;
  c.add_node("a");
  c.should_fail = [](const ClusterTask& task) { return task.attempt < 2; };
  const auto id = c.add_service(c.make_spec("web", 1));
  c.settle();
  c.advance(10min);
  c.should_fail = [](const ClusterTask& task) { return task.attempt < 9; };
  c.settle();
  const bool is_expected = kept_failure_positions(c, id) == std::set<uint64_t>{2, 6, 7, 8};
  CHECK(is_expected);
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
