// Tests when a failover must not take place, and which node it uses.
#include "swarm/control/nodes.h"
#include "swarm/control/service_volumes.h"
#include "swarm/testing/volume_cluster_test.h"
#include "swarm/volumes/failover_candidates.h"
#include "swarm/volumes/mounts.h"

namespace panal {
namespace {

struct FailoverCluster : test::VolumeCluster {
  // The primary renews its lease. With `is_in_sync`, it also confirms that the replica on b is current.
  void run_primary(Duration time, bool is_in_sync) {
    for (const WallTime end = now + time; now < end;) {
      now += 3s;
      for (const auto& [id, stored] : store.volumes) observations.record_renewal(stored, 0, mono());
      if (is_in_sync) report_of("a").replicas = {{"b", {1, 1}, now}};
      send("a");
    }
  }
  // All nodes lose power, and a stays off.
  void cut_power() {
    now += 24h;
    observations.end_term();
    observations.begin_term(mono());
    lose("a");
    send("b");
    pass(1min);
  }
};

}  // namespace

TEST_CASE("volume failover: a replica that has fallen behind is left to a person") {
  FailoverCluster c;
  c.deploy({{"failover", "auto"}, {"interval", "2s"}});
  c.run_primary(1min, /*is_in_sync=*/true);
  const WallTime synced_at = c.now;
  c.run_primary(1min, /*is_in_sync=*/false);
  CHECK(c.summary().message.contains("too old for an automatic failover"));
  SUBCASE("the primary fails") {
    c.lose("a");
    c.pass(1h);
    CHECK((c.summary().failover_loses_since == synced_at));
  }
  SUBCASE("all nodes lose power") { c.cut_power(); }
  CHECK(c.volume().primary == "a");
  CHECK(c.summary().message.contains("on b is too old for an automatic failover"));
  CHECK(c.summary().message.ends_with("panal volume failover data"));
  c.submit(c.fail_over());
  CHECK(c.task_node() == "b");
}

TEST_CASE("volume failover: a replica that an earlier failover has left behind is left to a person") {
  FailoverCluster c;
  c.deploy({{"failover", "auto"}, {"replicas", "2"}});
  c.run_primary(1min, /*is_in_sync=*/true);
  c.lose("c");
  c.lose("a");
  c.pass(1min);
  REQUIRE(c.volume().primary == "b");
  c.report("b", {2, 1});
  c.observations.record_renewal(c.volume(), 0, c.mono());
  c.run();
  c.lose("b");
  c.pass(1min);

  bool has_diverged = false;
  SUBCASE("it has the snapshot from which the epoch began") {}
  SUBCASE("it has a later one") { has_diverged = true; }
  SUBCASE("it has a later one, and the primary is removed") {
    has_diverged = true;
    c.submit(control::remove_node(c.context(), "b", control::NodeRemoval::kForce));
  }
  c.set_state("c", NodeState::kReady);
  c.report("c", {1, has_diverged ? 2U : 1U});
  c.pass(1h);
  CHECK(c.volume().primary == (has_diverged ? "b" : "c"));
  if (has_diverged) CHECK(c.summary().message.contains("on c is too old for an automatic failover"));
}

TEST_CASE("volume failover: only the time in which the primary ran counts as lag") {
  FailoverCluster c;
  Labels options = {{"failover", "auto"}, {"interval", "2s"}};
  Duration behind{}, caught_up{};
  SUBCASE("an idle volume") {}
  SUBCASE("a replica that has caught up") {
    behind = 1min;
    caught_up = 3s;
  }
  SUBCASE("a higher limit") {
    options["max-lag"] = "5m";
    behind = 4min;
  }
  c.deploy(options);
  c.run_primary(5min, /*is_in_sync=*/true);
  c.run_primary(behind, /*is_in_sync=*/false);
  c.run_primary(caught_up, /*is_in_sync=*/true);
  c.cut_power();
  CHECK(c.task_node() == "b");
}

TEST_CASE("volume failover: without a replica, each message names a way out") {
  FailoverCluster c;
  c.mount().driver_options = {{"replicas", "0"}};
  c.submit(c.create_command());
  c.report_operation(OperationState::kDone);
  c.lose("a");
  std::string expected = "start a; if the data is lost, remove its services";
  SUBCASE("the node is down") {}
  SUBCASE("the node was removed") {
    c.submit(control::remove_node(c.context(), "a", control::NodeRemoval::kForce));
    expected = "panal volume adopt data";
  }
  for (const std::string& message : {c.summary().message, c.fail_over().error().message,
                                     control::move_volume(c.context(), "data", "b").error().message}) {
    CHECK(message.contains(expected));
    CHECK(message.contains("panal volume restore -i FILE data"));
    CHECK(message.contains("panal backup restore --volume data"));
    CHECK(!message.contains("panal volume failover"));
  }
}

TEST_CASE("volume failover: a node of a restored swarm has time to connect") {
  FailoverCluster c;
  c.deploy({{"replicas", "2"}});
  c.observations.end_term();
  c.observations.begin_term(c.mono());
  for (const char* node : {"a", "c"}) c.set_state(node, NodeState::kUnknown);
  c.send("b");
  CHECK(c.volume().wait_reason.empty());
  REQUIRE(!c.fail_over());
  CHECK(c.fail_over().error().message.contains("is not marked as down"));

  c.lose("a");
  REQUIRE(!c.fail_over());
  CHECK(c.fail_over().error().message.contains("the replica on c"));
  c.lose("c");
  CHECK(c.fail_over());
}

TEST_CASE("volume failover: a primary with older data gives way without a loss") {
  FailoverCluster c;
  c.deploy();
  c.report_of("a").error = "b has newer data";
  c.report_of("a").problems = {{"stale", "b has newer data"}};
  c.send("a");
  CHECK(c.summary().message.ends_with("promote the newest copy with: panal volume failover data"));
  CHECK(!c.summary().failover_loses_since);
  c.submit(c.fail_over());
  CHECK(c.volume().primary == "b");
}

TEST_CASE("volume failover: the new primary confirms that it still has the promoted copy") {
  FailoverCluster c;
  c.deploy();
  c.report_of("a").problems = {{"stale", "b has newer data"}};
  c.send("a");
  c.submit(c.fail_over());
  REQUIRE(c.volume().primary == "b");
  VolumeStatus status = c.observations.status(c.volume());
  VolumeReport& report = status.reports.at("b");

  report.epoch = status.volume.epoch - 1;
  CHECK(judge_promotion(status) == Promotion::kUnconfirmed);
  report.epoch = status.volume.epoch;
  CHECK(judge_promotion(status) == Promotion::kConfirmed);
  report.snapshot = {};
  CHECK(judge_promotion(status) == Promotion::kUnconfirmed);
  report.error = "this node has no complete copy of the data";
  CHECK(judge_promotion(status) == Promotion::kLost);
}

TEST_CASE("volume failover: a new snapshot of a restored disk does not vouch for the writes before it") {
  FailoverCluster c;
  c.deploy();
  VolumeStatus status = c.observations.status(c.volume());
  const WallTime first = c.now, synced = first + 1h;
  status.volume.epoch = 2;
  status.volume.history = {{.epoch = 1, .time = first},
                           {.epoch = 2, .cause = EpochCause::kFailover, .base = {1, 9}, .data_time = synced}};
  status.reports = {{"b", {.snapshot = {1, 5}, .snapshot_time = synced - 1min}}};
  CHECK((replica_synced_at(status, "b") == synced - 1min));
  status.reports["b"].snapshot_time = synced + 1min;
  CHECK((replica_synced_at(status, "b") == first));
}

TEST_CASE("volume failover: a group goes to a node that has all its volumes") {
  FailoverCluster c;
  c.deploy_group({{"replicas", "2"}}, {{"replicas", "2"}});
  c.report_of("b").snapshot = {1, 9};
  c.report_of("b", "wal").snapshot = {};
  c.report_of("c").snapshot = {1, 2};
  c.report_of("c", "wal").snapshot = {};
  for (const char* node : {"b", "c"}) c.send(node);
  c.lose("a");
  CHECK(c.fail_over().error().message.contains(
      "b has a complete replica of volume data but not of volume wal"));

  c.report_of("c", "wal").snapshot = {1, 1};
  c.send("c");
  CHECK(c.fail_over("b").error().message.ends_with("of each volume of its services, but c has"));
  SUBCASE("on request") { c.submit(c.fail_over()); }
  SUBCASE("after the removal of the node") {
    c.submit(control::remove_node(c.context(), "a", control::NodeRemoval::kForce));
  }
  for (const auto& [id, volume] : c.store.volumes) CHECK((volume.primary == "c" && volume.epoch == 2));
}

TEST_CASE("volume failover: a group is not split by its failover modes") {
  FailoverCluster c;
  c.deploy_group({{"failover", "auto"}}, {});
  CHECK(control::replica_warning(c.store, c.spec).contains("only on request"));
  for (const char* name : {"data", "wal"}) c.report_of("b", name);
  c.send("b");
  c.lose("a");
  c.pass(1h);
  CHECK(c.volume().primary == "a");
  c.submit(c.fail_over());
  CHECK(c.task_node() == "b");
}

TEST_CASE("volume replicas: those of a group come together on one node") {
  FailoverCluster c;
  c.deploy_group({}, {});
  ClusterVolume apart = c.store.volumes.rbegin()->second;
  REQUIRE(apart.replicas == std::vector<std::string>{"b"});
  apart.replicas = {"c"};
  c.put(Kind::kVolume, apart);
  c.report_of("c", apart.name);
  c.send("c");
  CHECK(c.store.volume(apart.meta.id)->replicas == std::vector<std::string>{"c", "b"});
  c.report_of("b", apart.name);
  c.send("b");
  CHECK(c.store.volume(apart.meta.id)->replicas == std::vector<std::string>{"b"});
}

TEST_CASE("volume replicas: a node that cannot run the task keeps one only if its label asks for it") {
  FailoverCluster c;
  c.spec.task.placement.constraints = {"node.hostname==a"};
  c.mount().driver_options = {{"failover", "auto"}};
  CHECK(control::replica_warning(c.store, c.spec).ends_with("the label panal.volume-replicas=data"));
  c.submit(c.create_command());
  c.report_operation(OperationState::kDone);
  c.edit_node("b", [](Node& node) { node.spec.labels[kVolumeReplicasLabel] = "other"; });
  CHECK(c.summary().message.ends_with("b cannot run its services; c cannot run its services"));
  c.edit_node("c", [](Node& node) { node.spec.labels[kVolumeReplicasLabel] = "other, da*"; });
  CHECK(c.volume().replicas == std::vector<std::string>{"c"});
  CHECK(control::replica_warning(c.store, c.spec).empty());
  c.report("c", {1, 1});

  c.lose("a");
  c.pass(1h);
  CHECK(c.volume().wait_reason.contains("no other node can run its services; wait for it"));
  c.submit(c.fail_over());
  c.report("c", {2, 1});
  CHECK(c.volume().primary == "c");
  CHECK(c.task_message().contains("constraint"));
  c.set_state("a", NodeState::kReady);
  c.run();
  REQUIRE(c.volume().operation);
  CHECK(c.volume().operation->target == "a");
}

TEST_CASE("volume replicas: a node's label must have names or patterns") {
  FailoverCluster c;
  const auto set_label = [&c](const std::string& value) {
    const Node& node = *c.store.node("b");
    NodeSpec spec = node.spec;
    spec.labels[kVolumeReplicasLabel] = value;
    return control::update_node(c.context(), "b", node.meta.version, spec);
  };
  for (const char* value : {"", "*", "shop_*, db-?.1"}) CHECK(set_label(value).has_value());
  for (const char* value : {"db[12]", "db wal", "db,a/b"}) {
    const auto updated = set_label(value);
    REQUIRE(!updated);
    CHECK(updated.error().message.starts_with("invalid pattern"));
  }
}

TEST_CASE("volume replicas: a node that can run the task is preferred") {
  FailoverCluster c;
  c.spec.task.placement.constraints = {"node.hostname!=b"};
  c.edit_node("b", [](Node& node) { node.spec.labels = {{kVolumeReplicasLabel, "*"}, {"zone", "attic"}}; });
  c.submit(c.create_command());
  c.report_operation(OperationState::kDone);
  CHECK(c.volume().replicas == std::vector<std::string>{"c"});
}

TEST_CASE("volume replicas: the warning names a node's own error") {
  FailoverCluster c;
  c.set_availability("c", Availability::kDrain);
  c.deploy();
  c.report_of("b").snapshot = {};
  c.report_of("b").error = "the node already has another volume named data";
  c.send("b");
  CHECK(c.summary().message ==
        "volume data has 0 of 1 replicas, because the copy on b has failed: the node already has another "
        "volume named data; c is drained");
}

}  // namespace panal
