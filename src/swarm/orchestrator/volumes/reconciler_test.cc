#include "swarm/orchestrator/volumes/reconciler.h"

#include "store/snapshot.h"
#include "swarm/control/nodes.h"
#include "swarm/control/service_volumes.h"
#include "swarm/control/services.h"
#include "swarm/control/volumes.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/testing/volume_cluster_test.h"
#include "swarm/volumes/summary.h"
#include "swarm/volumes/task_rules.h"

namespace panal {
namespace {

using test::VolumeCluster;
using Nodes = std::vector<std::string>;

}  // namespace

TEST_CASE("cluster volumes: an update does not move the task to a node that cannot get its image") {
  test::VolumeCluster c;
  c.deploy();
  c.is_image_prefetched = [](const ClusterTask&) { return true; };
  c.prefetch_error = [&](const ClusterTask&) {
    return c.service().spec.task.container.image == "missing" ? "No such image" : "";
  };
  const std::string id = c.service().meta.id;
  ServiceSpec spec = c.service().spec;
  spec.task.placement.constraints = {"node.id==b"};
  spec.task.container.image = "missing";
  c.update(id, spec);
  c.run();
  c.report_operation(OperationState::kPrepared);
  c.pass(1min);
  c.pass(1min);
  CHECK(c.task_node() == "a");
  CHECK(c.volume().operation->phase == VolumeOperationPhase::kStopping);
  CHECK(c.update_state(id) == "paused");
  CHECK(c.service().update->message.contains("No such image"));

  spec.task.container.image = "fixed";
  c.update(id, spec);
  c.run();
  CHECK(c.volume().operation->phase == VolumeOperationPhase::kExecuting);
}

TEST_CASE("cluster volumes: a task waits until its volume has been created") {
  VolumeCluster c;
  c.submit(c.create_command());
  CHECK(c.task_message() == "creating volume data on a");
  c.report("a", {}, {1, OperationState::kFailed, 0, 0, "no pool"});
  CHECK(c.task_message() == "cannot create volume data on a: no pool");
  c.pass(15s);
  c.report_operation(OperationState::kDone);
  CHECK(c.running("").at(0).volumes == std::vector<TaskVolume>{{"data", c.volume().meta.id, 1}});
  CHECK(c.volume().replicas == Nodes{"b"});
}

TEST_CASE("cluster volumes: a move copies ahead, and commits only when the target has the final snapshot") {
  VolumeCluster c;
  c.deploy();
  SUBCASE("a drain") { c.set_availability("a", Availability::kDrain); }
  SUBCASE("a constraint") {
    c.spec.task.placement.constraints = {"node.hostname!=a"};
    c.update(c.service().meta.id, c.spec);
  }
  SUBCASE("a request") { c.submit(control::move_volume(c.context(), "data", "")); }
  c.pass(2s);
  c.pass(2s);
  c.report("a", {1, 1}, {c.volume().operation->id, OperationState::kRunning, 640'000'000, 980'000'000});
  CHECK(c.task_node() == "a");
  CHECK(c.task_message() == "copying volume data from a to b: 640 of 980 MB");

  c.report_operation(OperationState::kPrepared);
  CHECK(c.task_node().empty());
  c.report_operation(OperationState::kDone, {1, 2});
  CHECK(c.volume().primary == "a");
  c.report("b", {1, 2});
  CHECK(c.volume().epoch == 2);
  CHECK(c.task_node() == "b");
}

TEST_CASE("cluster volumes: the volume of a stopped service leaves a drained node") {
  VolumeCluster c;
  c.deploy();
  c.scale(c.service().meta.id, 0);
  c.set_availability("a", Availability::kDrain);
  c.run();
  REQUIRE(c.volume().operation);
  CHECK(c.volume().operation->target == "b");
}

TEST_CASE("cluster volumes: a move that keeps failing tries another node while the task runs") {
  VolumeCluster c;
  c.deploy();
  c.set_availability("a", Availability::kDrain);
  c.run();
  c.report("a", {1, 1}, {c.volume().operation->id, OperationState::kRunning, 0, 0, "the disk is full"});
  c.pass(61s);
  CHECK(c.volume().last_result.error == "the disk is full");
  CHECK(c.volume().operation->target == "c");
  CHECK(c.task_node() == "a");
}

TEST_CASE("cluster volumes: a manual failover waits for the user") {
  VolumeCluster c;
  c.deploy();
  CHECK(c.fail_over().error().message.contains("panal volume move data"));
  c.lose("a");
  c.pass(1h);
  CHECK(c.task_message().contains("panal volume failover data"));
  CHECK(!control::remove_node(c.context(), "a", control::NodeRemoval::kIfDown));
  CHECK(control::fail_over_volume(c.context(), "data", "", {}).error().message.contains("try again"));
  SUBCASE("by a request") { c.submit(c.fail_over()); }
  SUBCASE("by removing the node") {
    c.submit(control::remove_node(c.context(), "a", control::NodeRemoval::kForce));
  }
  CHECK(c.task_node() == "b");
  CHECK(descends_from(c.volume(), {1, 1}));
  CHECK(!descends_from(c.volume(), {1, 2}));
}

TEST_CASE("cluster volumes: an automatic failover waits for the lease") {
  VolumeCluster c;
  c.deploy({{"failover", "auto"}, {"replicas", "2"}});
  Duration wait = 20s;
  SUBCASE("an ordinary lease") {}
  SUBCASE("an extended lease") {
    ClusterVolume extended = c.volume();
    extended.lease_extension = 7;
    c.put(Kind::kVolume, extended);
    wait = 5min + 5s;
  }
  SUBCASE("a newer replica that is offline") {
    c.report("c", {1, 2});
    c.lose("c");
    wait = 20s + 2min;
  }
  c.observations.record_renewal(c.volume(), 0, c.mono());
  c.lose("a");
  c.pass(wait - 1s);
  CHECK(c.task_node() == "a");
  c.pass(1s);
  CHECK(c.task_node() == "b");
}

TEST_CASE("cluster volumes: a primary that has not heard of automatic failover is not replaced") {
  VolumeCluster c;
  c.deploy();
  c.lose("a");
  c.submit(control::create_volume(c.context(), {.name = "data", .options = {{"failover", "auto"}}}));
  c.pass(1h);
  CHECK(c.volume().primary == "a");
}

TEST_CASE("cluster volumes: the primary in a restored backup gives way to a replica that is ahead") {
  VolumeCluster c;
  c.deploy();
  c.report_ahead("b", 2, {2, 1});
  CHECK(c.task_message().contains("is outdated, because b has seen a newer primary"));
  c.submit(c.fail_over());
  CHECK(c.volume().epoch == 3);
  CHECK(c.task_node() == "b");
  CHECK(!descends_from(c.volume(), {1, 1}));
}

TEST_CASE("cluster volumes: a restored swarm advises a failover only after its ready members have reported") {
  VolumeCluster c;
  c.deploy();
  c.observations.on_disconnected("a");
  c.report_ahead("b", 3, {3, 5});
  CHECK(c.volume().wait_reason.ends_with("waiting for a to report its copy"));
  SUBCASE("the member reports") { c.report_ahead("a", 3, {3, 5}, 5min); }
  SUBCASE("the member is marked down") { c.lose("a"); }
  CHECK(c.volume().wait_reason.ends_with("panal volume failover data"));
}

TEST_CASE("cluster volumes: a restored swarm promotes the actual primary") {
  VolumeCluster c;
  c.deploy();
  c.report_ahead("b", 3, {3, 5});
  std::string expected;
  SUBCASE("the stored primary") {
    c.report_ahead("a", 3, {3, 5}, 5min);
    expected = "a";
  }
  SUBCASE("a node that the store does not list") {
    c.report_ahead("c", 3, {3, 5});
    expected = "c";
  }
  c.submit(c.fail_over());
  CHECK(c.task_node() == expected);
  CHECK(c.volume().epoch == 4);
  CHECK(descends_from(c.volume(), {3, 5}));
  CHECK(role_of(c.volume(), "b") == VolumeRole::kReplica);
}

TEST_CASE("cluster volumes: only a user promotes an unlisted copy that no member confirms") {
  VolumeCluster c;
  c.deploy({{"failover", "auto"}});
  c.report_ahead("c", 2, {2, 1});
  CHECK(c.task_node() == "a");
  const VolumeSummary summary = summarize_volume(c.store, c.observations.status(c.volume()), c.now);
  CHECK(summary.warnings.at(0).ends_with("panal volume failover data c"));
  CHECK(!c.fail_over());
  std::string expected = "b";
  SUBCASE("an automatic failover") { c.lose("a"); }
  SUBCASE("a request") {
    c.submit(c.fail_over("c"));
    expected = "c";
  }
  c.pass(20s);
  CHECK(c.task_node() == expected);
}

TEST_CASE("cluster volumes: the times in a report are bounded") {
  VolumeCluster c;
  c.deploy();
  const VolumeReport absurd{.volume_id = c.volume().meta.id,
                            .epoch = 1,
                            .snapshot = {1, 1},
                            .snapshot_time = WallTime::min(),
                            .interval = Duration::max()};
  for (const char* node : {"a", "b"}) c.observations.record_report(node, {.volumes = {absurd}}, c.mono());
  const VolumeSummary summary = summarize_volume(c.store, c.observations.status(c.volume()), c.now);
  CHECK((summary.interval == std::chrono::years(1)));
  CHECK((summary.replicas.at(0).lag == c.now.time_since_epoch()));
}

TEST_CASE("cluster volumes: only a user creates an empty volume while a local one may have the data") {
  VolumeCluster c;
  c.leave_local_volume();
  c.lose("a");
  c.submit(c.create_command());
  c.pass(1h);
  CHECK(c.task_message().contains("is waiting for a, which is down"));
  CHECK(c.task_message().ends_with("panal volume move data"));
  c.submit(control::move_volume(c.context(), "data", "c"));
  c.report_operation(OperationState::kDone, {});
  CHECK(c.task_node() == "c");
}

TEST_CASE("cluster volumes: an adoption never replaces the data of another service") {
  VolumeCluster c;
  c.mount().driver_name.clear();
  c.spec.task.placement.constraints = {"node.hostname==b"};
  c.submit(c.create_command());
  CHECK(control::find_adoption_node(c.store, "data") == c.store.node("b"));
  c.spec.name = "other";
  SUBCASE("on the same node") {
    c.submit(c.create_command());
    CHECK(control::adopt_volume(c.context(), {.name = "data"}, "b").has_value());
  }
  SUBCASE("on another node") {
    c.spec.task.placement.constraints = {"node.hostname==c"};
    c.submit(c.create_command());
    CHECK(control::adopt_volume(c.context(), {.name = "data"}, "b").error().message.contains("replace both"));
  }
}

TEST_CASE("cluster volumes: replicas prefer another zone, and need room") {
  VolumeCluster c;
  SUBCASE("a zone") {
    Node node = c.store.nodes.at("c");
    node.spec.labels["zone"] = "attic";
    c.put(Kind::kNode, node);
  }
  SUBCASE("too little room") {
    c.observations.record_report("b", {.free_bytes = 9'000'000'000, .total_bytes = 100'000'000'000},
                                 c.mono());
  }
  c.submit(c.create_command());
  c.report_operation(OperationState::kDone);
  CHECK(c.volume().replicas == Nodes{"c"});
}

TEST_CASE("cluster volumes: an offline replica is retired only when its replacement is complete") {
  VolumeCluster c;
  c.deploy();
  c.lose("b");
  c.pass(59min);
  CHECK(c.volume().replicas == Nodes{"b"});
  c.pass(2min);
  CHECK(c.volume().replicas == Nodes{"b", "c"});
  c.report("c", {1, 1});
  CHECK(c.volume().retired == Nodes{"b"});
}

TEST_CASE("cluster volumes: a service that could have two writers or hide local data is rejected") {
  VolumeCluster c;
  std::string expected;
  SUBCASE("replicas") {
    c.spec.replicas = 2;
    expected = "it has 2 replicas";
  }
  SUBCASE("global") {
    c.spec.mode = ServiceMode::kGlobal;
    expected = "it is global";
  }
  SUBCASE("start-first") {
    c.spec.rollback = UpdateConfig{.order = UpdateOrder::kStartFirst};
    expected = "start-first";
  }
  SUBCASE("a local volume") {
    ServiceSpec other = c.spec;
    other.name = "other";
    other.task.container.mounts.front().driver_name.clear();
    c.add_service(other);
    expected = "panal volume adopt data";
  }
  const auto command = c.create_command();
  REQUIRE(!command);
  CHECK(command.error().message.contains(expected));
}

TEST_CASE("cluster volumes: an adoption restarts the tasks of the local volume") {
  VolumeCluster c;
  c.mount().driver_name.clear();
  c.submit(c.create_command());
  c.submit(control::adopt_volume(c.context(), {.name = "data"}, c.task_node()));
  CHECK(c.task_message() == "adopting volume data on a");
  c.report_operation(OperationState::kDone);
  CHECK(c.running("").at(0).volumes.size() == 1);
}

TEST_CASE(
    "cluster volumes: the record survives a snapshot, and outlives its removal until the copies are gone") {
  VolumeCluster c;
  c.deploy({{"keep", "daily:7"}});
  StoreSnapshotSource source(c.store);
  StoreSnapshotBuilder builder;
  while (const auto chunk = source.next_chunk()) REQUIRE(builder.add_chunk(chunk()).has_value());
  Store restored;
  builder.swap_into(restored);
  CHECK(*restored.volume_by_name("data") == c.volume());

  CHECK(control::remove_volume(c.context(), "data").error().message.contains("service db"));
  c.submit(control::remove_service(c.context(), "db"));
  const std::string id = c.volume().meta.id;
  c.submit(control::remove_volume(c.context(), "data", control::Deletion::kImmediate));
  CHECK(!c.store.volume_by_name("data"));
  for (const char* node : {"a", "b"}) {
    CHECK(role_of(*c.store.volume(id), node) == VolumeRole::kRetired);
    c.observations.record_report(node, {.volumes = {{.volume_id = id}}}, c.mono());
    c.run();
  }
  CHECK(!c.store.volume(id));
}

}  // namespace panal
