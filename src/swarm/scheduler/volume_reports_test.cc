// Tests that a new service finds or reports the data that the nodes already have in its `local` volumes.
#include "swarm/scheduler/left_data_advice.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/testing/leaving_data_test.h"
#include "swarm/verdict/reported_facts.h"

namespace panal {
namespace {

// Three nodes that have not reported yet, and the spec of a service that does not exist yet.
struct ReportingCluster : test::Cluster {
  ReportedFacts reports;
  ServiceSpec spec = make_spec("db", 1);

  ReportingCluster() {
    facts = &reports;
    for (const char* node : {"a", "b", "c"}) add_node(node);
    add_volume("data");
    settle();
  }
  void add_volume(const std::string& name) {
    Mount& mount = spec.task.container.mounts.emplace_back();
    mount.type = "volume";
    mount.source = name;
    mount.target = "/" + name;
  }
  void report(const std::string& node, std::vector<std::string> volumes) {
    NodeFacts reported;
    reported.volumes = std::move(volumes);
    reports.record(node, std::move(reported));
  }
  ClusterTask deploy() {
    const std::string id = add_service(spec);
    advance(10s);
    return running(id).at(0);
  }
};

}  // namespace

TEST_CASE("volume affinity: a new service starts on the node that reports its data") {
  ReportingCluster c;
  c.report("c", {"data", "logs-1"});
  const ClusterTask task = c.deploy();
  CHECK(task.node_id == "c");
  CHECK(task.volume_warning.empty());
  CHECK(find_left_data(c.store).empty());
}

TEST_CASE("volume affinity: a new service reports the copies that it does not use") {
  ReportingCluster c;
  c.report("c", {"data", "logs-1"});
  c.report("a", {"data"});
  SUBCASE("the other node has only some of its volumes") { c.add_volume("logs-{{.Task.Slot}}"); }
  SUBCASE("the other node is drained") { c.set_availability("a", Availability::kDrain); }
  const ClusterTask task = c.deploy();
  CHECK(task.node_id == "c");
  CHECK(task.volume_warning == describe_other_copy("a", "data"));
  REQUIRE(find_left_data(c.store).size() == 1);
  CHECK(find_left_data(c.store)[0].has_own_copy);

  c.apply(forget_left_data(c.store, "data", "a", c.now));
  ++c.spec.task.force_update;
  c.update(task.service_id, c.spec);
  c.advance(10s);
  CHECK(c.running(task.service_id).at(0).volume_warning.empty());
  CHECK(find_left_data(c.store).empty());
}

TEST_CASE("volume affinity: a record gives way to data only if its node reports none") {
  ReportingCluster c;
  c.report("a", {"data"});
  c.remove(Kind::kService, c.deploy().service_id);
  c.settle();
  c.report("c", {"data"});
  SUBCASE("the recorded volume is gone") {
    c.report("a", {});
    const ClusterTask task = c.deploy();
    CHECK(task.node_id == "c");
    CHECK(task.volume_warning.empty());
    CHECK(c.store.nodes.at("a").local_volumes.empty());
  }
  SUBCASE("it still has data") {
    CHECK(c.deploy().volume_warning == describe_other_copy("c", "data"));
    CHECK(find_left_data(c.store).at(0).node_id == "c");
  }
  SUBCASE("its node has omitted volumes") {
    NodeFacts incomplete;
    incomplete.omitted_volumes = 1;
    c.reports.record("a", incomplete);
    CHECK(c.deploy().node_id == "a");
  }
}

TEST_CASE("volume affinity: the copies of services that are pinned to one node each are not left data") {
  ReportingCluster c;
  for (const char* node : {"a", "b"}) c.report(node, {"data"});
  c.spec.task.placement.constraints = {"node.hostname==a"};
  const std::string first = c.add_service(c.spec);
  c.spec.name = "other";
  c.spec.task.placement.constraints = {"node.hostname==b"};
  CHECK(c.deploy().volume_warning.empty());
  CHECK(c.running(first).at(0).volume_warning.empty());
}

TEST_CASE("volume affinity: a reader that starts first does not hide the data from a pinned service") {
  ReportingCluster c;
  c.report("c", {"data"});
  c.spec.task.container.mounts[0].read_only = true;
  c.deploy();
  c.spec.name = "app";
  c.spec.task.container.mounts[0].read_only = false;
  c.spec.task.placement.constraints = {"node.hostname==a"};
  CHECK(c.deploy().volume_warning.starts_with("data left on c"));
}

TEST_CASE("volume affinity: a new task waits for a late report") {
  ReportingCluster c;
  const std::string id = c.add_service(c.spec);
  c.advance(3s);
  CHECK(c.running(id).empty());
  c.report("b", {"data"});
  c.settle();
  CHECK(c.running(id).at(0).node_id == "b");
}

TEST_CASE("volume affinity: reported data that a new service cannot use is left data") {
  ReportingCluster c;
  c.report("c", {"data"});
  SUBCASE("a constraint") { c.spec.task.placement.constraints = {"node.hostname==a"}; }
  SUBCASE("a drain, with the label") {
    c.set_availability("c", Availability::kDrain);
    c.spec.labels[kVolumeAffinityLabel] = "preferred";
  }
  SUBCASE("two volumes on different nodes") {
    c.report("a", {"logs"});
    c.add_volume("logs");
  }
  CHECK(c.deploy().volume_warning == describe_left_data("c", "data"));
  CHECK(find_left_data(c.store).at(0).node_id == "c");
}

TEST_CASE("volume affinity: a service that is deployed again stays with its data while that exists") {
  ReportingCluster c;
  c.report("c", {"data"});
  c.remove(Kind::kService, c.deploy().service_id);
  c.settle();
  SUBCASE("a constraint") { c.spec.task.placement.constraints = {"node.hostname==a"}; }
  SUBCASE("a drain") { c.set_availability("c", Availability::kDrain); }
  const std::string id = c.add_service(c.spec);
  c.advance(1min);
  CHECK(c.running(id).empty());
  c.report("c", {});
  c.advance(1min);
  CHECK(c.running(id).size() == 1);
}

TEST_CASE("volume affinity: a service that is deployed again may be pinned to other data of that name") {
  ReportingCluster c;
  c.report("c", {"data"});
  c.remove(Kind::kService, c.deploy().service_id);
  c.settle();
  c.report("a", {"data"});
  c.spec.task.placement.constraints = {"node.hostname==a"};
  CHECK(c.deploy().node_id == "a");
}

TEST_CASE("volume affinity: a machine that joins again gets the task only with its data") {
  ReportingCluster c;
  c.report("c", {"data"});
  c.remove(Kind::kService, c.deploy().service_id);
  c.settle();
  const std::string id = c.deploy().service_id;  // It inherits the record.
  Node former = c.store.nodes.at("c");
  former.state = NodeState::kDown;
  former.message = "left the swarm";
  former.down_cause = DownCause::kLeftSwarm;
  c.put(Kind::kNode, former);
  c.add_node("z");
  Node rejoined = c.store.nodes.at("z");
  rejoined.description.hostname = "c";
  c.put(Kind::kNode, rejoined);
  c.report("z", {});
  c.advance(1min);
  CHECK(c.running(id).empty());
  c.report("z", {"data"});
  c.advance(1min);
  CHECK(c.running(id).at(0).node_id == "z");
}

TEST_CASE("volume affinity: the reported data of a service with several replicas is not left data") {
  ReportingCluster c;
  c.report("c", {"data"});
  c.spec.replicas = 2;
  c.spec.task.placement.constraints = {"node.hostname!=a"};
  CHECK(c.deploy().volume_warning.empty());
  c.spec.name = "other";
  c.spec.replicas = 1;
  c.spec.task.placement.constraints = {"node.hostname==a"};
  CHECK(c.deploy().volume_warning.empty());
  CHECK(find_left_data(c.store).empty());
}

TEST_CASE("volume affinity: the copies of a global service do not hide earlier data") {
  ReportingCluster c;
  ServiceSpec backup = c.spec;
  backup.name = "backup";
  backup.mode = ServiceMode::kGlobal;
  c.add_service(backup);
  c.settle();
  for (const char* node : {"a", "c"}) c.report(node, {"data"});
  CHECK(c.deploy().volume_warning.starts_with("data left on "));
  CHECK(find_left_data(c.store).size() == 1);
}

TEST_CASE("volume affinity: a job runs on the data, and leaves the record to the service") {
  ReportingCluster c;
  c.report("c", {"data"});
  ServiceSpec job = c.spec;
  job.name = "migrate";
  job.mode = ServiceMode::kReplicatedJob;
  const std::string id = c.add_service(job);
  c.advance(10s);
  CHECK(c.tasks(id, [](const ClusterTask&) { return true; }).at(0).node_id == "c");
  CHECK(c.deploy().node_id == "c");
  c.set_availability("c", Availability::kDrain);
  test::settle_leaving_data(c);
  CHECK(find_left_data(c.store).at(0).node_id == "c");
}

TEST_CASE("volume affinity: a new service names the nodes that have not reported") {
  ReportingCluster c;
  for (const char* node : {"a", "b"}) c.report(node, {});
  Node late = c.store.nodes.at("c");
  late.state = NodeState::kDown;
  c.put(Kind::kNode, late);
  CHECK(c.deploy().volume_warning ==
        "could not check c for earlier data: this node starts with nothing in volume data");
}

TEST_CASE("volume affinity: a task that its node never accepted does not count as the first use") {
  ReportingCluster c;
  for (const char* node : {"a", "b"}) {
    c.report(node, {});
    c.set_availability(node, Availability::kPause);
  }
  const std::string id = c.add_service(c.spec);
  for (int second = 0; second < 10; ++second, c.now += 1s) c.reconcile_once();
  REQUIRE(c.tasks(id).at(0).node_id == "c");
  c.set_state("c", NodeState::kDown);
  c.set_availability("a", Availability::kActive);
  c.advance(1min);
  CHECK(c.running(id).at(0).volume_warning == describe_unchecked_node("c", "data"));
  CHECK(find_left_data(c.store).at(0).node_id == "c");
}

TEST_CASE("volume affinity: a node that has not reported stays on record until it is checked or dismissed") {
  ReportingCluster c;
  for (const char* node : {"a", "b"}) c.report(node, {});
  c.set_state("c", NodeState::kDown);
  const std::string id = c.deploy().service_id;
  SUBCASE("with the first task") {}
  SUBCASE("after an update") {
    ++c.spec.task.force_update;
    c.update(id, c.spec);
    c.advance(10s);
  }
  REQUIRE(find_left_data(c.store).size() == 1);
  CHECK(find_left_data(c.store)[0].node_id == "c");
  c.apply(forget_left_data(c.store, "data", "c", c.now));
  c.settle();
  CHECK(find_left_data(c.store).empty());
  CHECK(c.running(id).at(0).volume_warning.empty());
}

TEST_CASE("volume affinity: a drain names the data that a job cannot reach") {
  ReportingCluster c;
  c.report("c", {"data"});
  c.spec.mode = ServiceMode::kReplicatedJob;
  c.add_service(c.spec);
  c.advance(10s);
  CHECK(drain_warnings(c.store, c.store.nodes.at("c")).at(0) ==
        "the data of volume data stays on c, where job db cannot reach it while the node is drained.");
  CHECK(drain_warnings(c.store, c.store.nodes.at("a")).empty());
}

}  // namespace panal
