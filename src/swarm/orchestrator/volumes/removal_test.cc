// Tests the start and the end of a volume's life: its options, its creation and its delayed removal.
#include "swarm/control/nodes.h"
#include "swarm/control/service_volumes.h"
#include "swarm/testing/volume_cluster_test.h"
#include "swarm/volumes/options.h"

namespace panal {
namespace {

struct RemovalCluster : test::VolumeCluster {
  // Returns the ID of the removed volume.
  std::string remove_data() {
    std::string id = volume().meta.id;
    if (!store.services.empty()) submit(control::remove_service(context(), "db"));
    submit(control::remove_volume(context(), "data"));
    return id;
  }
  void create_data() {
    submit(control::create_volume(context(), {.name = "data", .preferred_node_id = "a"}));
    report_of("a").operation = {1, OperationState::kDone};
    send("a");
  }
  void set_free_percent(const std::string& node, uint64_t percent) {
    reports[node].total_bytes = 100'000'000'000;
    reports[node].free_bytes = percent * 1'000'000'000;
    send(node);
  }
};

}  // namespace

TEST_CASE("volume removal: the nodes keep their roles for seven days") {
  RemovalCluster c;
  c.deploy({{"failover", "auto"}, {"keep", "daily:7"}, {"backup", "/nas,daily:7"}});
  const std::string id = c.remove_data();
  CHECK(!c.store.volume_by_name("data"));
  CHECK(c.store.volume(id)->options == VolumeOptions{});
  CHECK(control::replica_warning(c.store, c.spec).starts_with("volume data starts empty"));
  c.mount().source = c.store.volume(id)->name;
  CHECK(c.create_command().error().message.contains("panal volume undelete"));

  c.pass(7 * 24h - 1s);
  CHECK(role_of(*c.store.volume(id), "a") == VolumeRole::kPrimary);
  CHECK(role_of(*c.store.volume(id), "b") == VolumeRole::kReplica);
  c.now -= 30 * 24h;
  c.run();
  CHECK(!c.store.volume(id)->is_removed);
  c.pass(30 * 24h + 1s);
  CHECK(c.store.volume(id)->is_removed);
  CHECK(!control::undelete_volume(c.context(), "data", ""));
}

TEST_CASE("volume removal: an undeleted volume has its data and its options") {
  RemovalCluster c;
  c.deploy({{"keep", "daily:7"}});
  const ClusterVolume before = c.volume();
  c.remove_data();
  std::string name;
  SUBCASE("under its name") {}
  SUBCASE("beside a new volume") {
    c.create_data();
    CHECK(control::undelete_volume(c.context(), "data", "").error().message.contains("a new name"));
    CHECK(!control::undelete_volume(c.context(), "data", "../x"));
    name = "old";
  }
  c.submit(control::undelete_volume(c.context(), "data", name));
  const ClusterVolume& after = *c.store.volume_by_name(name.empty() ? "data" : name);
  CHECK(std::tie(after.meta.id, after.primary, after.epoch, after.replicas, after.options) ==
        std::tie(before.meta.id, before.primary, before.epoch, before.replicas, before.options));
}

TEST_CASE("volume removal: an ambiguous name deletes nothing") {
  RemovalCluster c;
  c.deploy();
  const std::string first = c.remove_data();
  c.create_data();
  const std::string second = c.remove_data();
  CHECK(control::purge_volume(c.context(), "data").error().message.starts_with("2 removed volumes"));
  c.submit(control::purge_volume(c.context(), c.store.volume(second)->name));
  CHECK(c.store.volume(second)->is_removed);
  c.submit(control::undelete_volume(c.context(), "data", ""));
  CHECK(c.volume().meta.id == first);
}

TEST_CASE("volume removal: a node that needs space deletes the oldest copy first") {
  RemovalCluster c;
  c.deploy();
  const std::string first = c.remove_data();
  c.pass(1h);
  c.create_data();
  const std::string second = c.remove_data();
  c.set_free_percent("a", 6);
  c.set_free_percent("b", 4);
  CHECK(role_of(*c.store.volume(first), "b") == VolumeRole::kRetired);
  CHECK(role_of(*c.store.volume(first), "a") == VolumeRole::kPrimary);

  c.set_free_percent("a", 4);
  CHECK(c.store.volume(first)->is_removed);
  CHECK(!c.store.volume(second)->is_removed);
  c.reports["a"].volumes.front().has_copy = false;
  c.send("a");
  CHECK(c.store.volume(second)->is_removed);
}

TEST_CASE("volume removal: a removed volume gives way to a replica, and does not keep its node") {
  RemovalCluster c;
  c.set_availability("c", Availability::kDrain);
  c.deploy();
  c.report_of("b").size_bytes = 50'000'000'000;
  c.set_free_percent("b", 8);
  const std::string id = c.remove_data();
  c.create_data();
  REQUIRE(c.volume().replicas == std::vector<std::string>{"b"});
  c.report_of("b").is_out_of_space = true;
  c.send("b");
  CHECK(role_of(*c.store.volume(id), "b") == VolumeRole::kRetired);

  c.remove_data();
  c.lose("a");
  CHECK(control::remove_node(c.context(), "a", control::NodeRemoval::kIfDown).has_value());
}

TEST_CASE("volume creation: only a stored schedule may exceed the limit of snapshots") {
  RemovalCluster c;
  const Labels options = {{"keep", "hourly:1000,daily:365"}};
  c.mount().driver_options = options;
  CHECK(c.create_command().error().message.contains("at most 900"));
  CHECK(!control::create_volume(c.context(), {.name = "data", .options = options}));

  ClusterVolume stored = make_volume("data", {}, options).value();
  stored.meta.id = "stored";
  c.put(Kind::kVolume, stored);
  c.mount().driver_options["replicas"] = "2";
  c.submit(c.create_command());
  CHECK(c.volume().options.replicas == 2);
}

TEST_CASE("volume creation: it waits for a node of a restored swarm until that node is down") {
  RemovalCluster c;
  c.observations.begin_term(c.mono());
  c.set_state("c", NodeState::kUnknown);
  for (const char* node : {"a", "b"}) c.send(node);
  c.submit(c.create_command());
  CHECK(c.task_message() == "waiting for c to report its volumes");
  c.lose("c");
  CHECK(!c.volume().primary.empty());
}

TEST_CASE("volume creation: it waits while a node has a copy that the swarm does not list") {
  RemovalCluster c;
  c.observations.begin_term(c.mono());
  c.submit(c.create_command());
  CHECK(c.task_message() == "waiting for a to report its volumes");
  c.reports["b"].unlisted = {{"lost", "data", 40'000'000, c.now}};
  c.reports["c"].unlisted = {{"lost", "data", 40'000'000, c.now, /*was_primary=*/true}};
  for (const char* node : {"a", "b", "c"}) c.send(node);
  c.pass(1h);
  CHECK(c.summary().state == VolumeState::kUnavailable);
  CHECK(c.task_message().contains("(40MB) that the swarm does not list"));
  CHECK(c.task_message().contains("panal volume adopt --node c data"));

  std::string node = "c";
  SUBCASE("an adoption") { c.submit(control::adopt_volume(c.context(), {.name = "data"}, "c")); }
  SUBCASE("an empty volume") {
    c.submit(control::move_volume(c.context(), "data", "a"));
    node = "a";
  }
  c.report_operation(OperationState::kDone);
  CHECK(c.task_node() == node);
  CHECK(c.summary().hints.at(0).starts_with("b has the data of an earlier volume"));
}

}  // namespace panal
