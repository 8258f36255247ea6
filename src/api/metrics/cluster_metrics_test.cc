#include "api/metrics/cluster_metrics.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

struct ScrapedCluster {
  Store store;
  RaftView raft{.has_leader = true};
  ClusterCounters counters{WallTime{}};
  NodeSamples samples;

  void put(Kind kind, Object object) {
    Command command;
    command.put(kind, std::move(object));
    REQUIRE(store.apply(store.index + 1, command));
  }

  void put_manager(uint64_t number, bool reachable) {
    Node node;
    node.meta.id = "n" + std::to_string(number);
    node.description.hostname = "host" + std::to_string(number);
    node.state = NodeState::kReady;
    node.raft_id = number;
    node.reachable = reachable;
    put(Kind::kNode, node);
    if (raft.voters.size() < number) raft.voters.push_back(number);
  }

  void put_running_task(const std::string& id, const std::string& node_id) {
    ClusterTask task;
    task.meta.id = id;
    task.service_id = "s";
    task.service_name = "web";
    task.node_id = node_id;
    task.slot = 1;
    task.status.state = TaskState::kRunning;
    put(Kind::kTask, task);
  }

  bool has(const std::string& line) {
    Exposition out;
    write_cluster_metrics(out, store, raft, counters, samples);
    return out.take().contains("\n" + line);
  }
};

}  // namespace

TEST_CASE("metrics: failure tolerance counts the reachable managers beyond the quorum") {
  ScrapedCluster cluster;
  for (const auto& [managers, tolerance] : {std::pair{1, "0"}, {2, "0"}, {3, "1"}, {4, "1"}, {5, "2"}}) {
    cluster.put_manager(managers, true);
    CHECK(cluster.has(std::string("panal_swarm_manager_failure_tolerance ") + tolerance));
  }
  cluster.put_manager(5, false);
  CHECK(cluster.has("panal_swarm_manager_failure_tolerance 1\n"));
  CHECK(cluster.has("panal_swarm_reachable_managers 4\n"));
  cluster.raft.has_leader = false;
  CHECK(cluster.has("panal_swarm_manager_failure_tolerance 0\n"));
}

TEST_CASE("metrics: a slot shows its newest task, and only as its own node reports it") {
  ScrapedCluster cluster;
  cluster.put_manager(1, true);
  cluster.put_manager(2, true);
  Service service;
  service.meta.id = "s";
  service.spec.name = "web";
  cluster.put(Kind::kService, service);
  cluster.put_running_task("z-old", "n1");
  cluster.put_running_task("a-new", "n1");
  cluster.samples["n1"].tasks = {{"z-old", {9'000'000'000, 900}}, {"a-new", {1'500'000'000, 100}}};
  CHECK(cluster.has("panal_slot_cpu_seconds_total{service=\"web\",slot=\"1\",node=\"host1\"} 1.5\n#"));
  CHECK(cluster.has("panal_node_metrics_available{node=\"host2\",node_id=\"n2\"} 0\n"));

  cluster.samples["n2"] = std::exchange(cluster.samples["n1"], {});
  CHECK(!cluster.has("panal_slot_memory_bytes{"));
}

TEST_CASE("metrics: the commit latency is a cumulative histogram") {
  ScrapedCluster cluster;
  cluster.put_manager(1, true);
  for (const Duration latency : {Duration(1ms), Duration(4ms), Duration(20s)})
    cluster.counters.record_commit(latency);
  cluster.samples["n1"].commit_latency = cluster.counters.commit_latency();
  const std::string name = "panal_raft_commit_duration_seconds";
  const std::string labels = "{node=\"host1\",node_id=\"n1\"";
  CHECK(cluster.has(name + "_bucket" + labels + ",le=\"0.0025\"} 1\n"));
  CHECK(cluster.has(name + "_bucket" + labels + ",le=\"10\"} 2\n"));
  CHECK(cluster.has(name + "_bucket" + labels + ",le=\"+Inf\"} 3\n"));
  CHECK(cluster.has(name + "_sum" + labels + "} 20.005\n"));

  cluster.samples["n1"].commit_latency->counts.pop_back();
  CHECK(!cluster.has(name + "_count"));
}

}  // namespace panal
