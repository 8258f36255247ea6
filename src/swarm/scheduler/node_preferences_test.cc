// Tests that a service leaves the nodes on which it cannot run.
#include "swarm/testing/fake_cluster_test.h"
#include "swarm/verdict/reported_facts.h"

namespace panal {
namespace {

// The node "busy" is the scheduler's last choice.
struct UnevenCluster : test::Cluster {
  ServiceSpec spec = make_spec("web", 1);

  explicit UnevenCluster(int idle_count) {
    add_node("busy");
    add_service(make_spec("ballast", 3));
    settle();
    for (int i = 0; i < idle_count; ++i) add_node("idle" + std::to_string(i));
    spec.task.restart.delay = 5'000'000'000;
  }
  void fail_on_idle_nodes() {
    should_fail = [](const ClusterTask& task) { return task.node_id != "busy"; };
  }
};

}  // namespace

TEST_CASE("node preferences: a slot that keeps failing tries each node once, whatever the history limit") {
  for (const int64_t history : {0, 5})
    for (const int idle_count : {1, 6}) {
      UnevenCluster c(idle_count);
      c.set_history_limit(history);
      c.fail_on_idle_nodes();
      const std::string id = c.add_service(c.spec);
      c.advance(20min);
      REQUIRE(c.running(id).size() == 1);
      CHECK(c.running(id)[0].failures == static_cast<uint64_t>(4 + idle_count));
    }
}

TEST_CASE("node preferences: a slot returns to a node that has been repaired") {
  UnevenCluster c(2);
  c.should_fail = [](const ClusterTask& task) { return task.service_name == "web"; };
  const std::string id = c.add_service(c.spec);
  c.advance(10min);
  c.fail_on_idle_nodes();
  c.advance(20min);
  CHECK(c.running(id).size() == 1);
}

TEST_CASE("node preferences: the last attempt that a restart policy allows is on another node") {
  UnevenCluster c(1);
  c.fail_on_idle_nodes();
  c.spec.task.restart.max_attempts = 3;
  const std::string id = c.add_service(c.spec);
  c.advance(2min);
  CHECK(c.running(id).size() == 1);
}

TEST_CASE("node preferences: a task stays with its bind mount although it keeps failing there") {
  UnevenCluster c(1);
  c.set_history_limit(-1);
  Mount& mount = c.spec.task.container.mounts.emplace_back();
  mount.type = "bind";
  mount.source = mount.target = "/srv/site";
  const std::string id = c.add_service(c.spec);
  c.settle();
  const std::string node = c.running(id).at(0).node_id;
  c.fail_on_idle_nodes();
  c.advance(2min);
  CHECK(c.tasks(id).size() > 6);
  for (const ClusterTask& task : c.tasks(id)) CHECK((task.node_id.empty() || task.node_id == node));
}

TEST_CASE("node preferences: a node with a full disk gets a task only if no other can") {
  UnevenCluster c(1);
  ReportedFacts reports;
  c.facts = &reports;
  NodeFacts full;
  full.has_full_disk = true;
  reports.record("idle0", full);
  std::string expected = "busy";
  SUBCASE("another node fits") {}
  SUBCASE("with spread preferences") { c.spec.task.placement.spread = {"node.labels.zone"}; }
  SUBCASE("no other node fits") {
    c.set_availability("busy", Availability::kPause);
    expected = "idle0";
  }
  const std::string id = c.add_service(c.spec);
  c.settle();
  CHECK(c.running(id).at(0).node_id == expected);
}

}  // namespace panal
