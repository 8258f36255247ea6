#include "swarm/spec/feature_gates.h"

#include <doctest/doctest.h>

#include "model/backup_settings.h"
#include "model/loopback_ports.h"
#include "store/objects.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {

static void add_node_with_release(test::Cluster& c, const std::string& id, NodeRole role,
                                  const std::string& release) {
  Node n = c.add_node(id);
  n.spec.role = role;
  n.description.engine_version = release;
  c.put(Kind::kNode, n);
}

TEST_CASE("a feature is rejected until the nodes that need it are upgraded") {
  test::Cluster c;
  add_node_with_release(c, "new", NodeRole::kManager, "0.5.0");
  add_node_with_release(c, "later", NodeRole::kManager, "0.10.1");
  add_node_with_release(c, "worker", NodeRole::kWorker, "0.4.0");
  CHECK(check_managers_support(c.store, "autolock", kRelease5));
  const auto result = check_nodes_support(c.store, "encrypted networks", kRelease5);
  REQUIRE(!result);
  CHECK(result.error().message ==
        "worker runs Panal 0.4.0, which does not support encrypted networks: upgrade it first");
  add_node_with_release(c, "old", NodeRole::kManager, "0.4.0");
  CHECK(!check_managers_support(c.store, "autolock", kRelease5));
  CHECK(check_managers_support(c.store, "jobs"));
}

TEST_CASE("a manager must support every feature that the swarm uses") {
  test::Cluster c;
  CHECK(check_manager_release(c.store, "old", "0.3.0"));
  c.store.cluster.unlock_key = "SWMKEY-1-x";
  CHECK(check_manager_release(c.store, "new", "0.5.0"));
  const auto result = check_manager_release(c.store, "old", "0.4.0");
  REQUIRE(!result);
  CHECK(result.error().message == "old runs Panal 0.4.0, which does not support autolock: upgrade it first");
  c.store.cluster.unlock_key.clear();
  CHECK(check_manager_release(c.store, "old", "0.4.0"));
  c.store.cluster.snapshot_interval = 5000;
  CHECK(!check_manager_release(c.store, "old", "0.4.0"));
}

TEST_CASE("an older node gets no task that it would run with more access") {
  test::Cluster c;
  add_node_with_release(c, "old", NodeRole::kWorker, "0.10.0");
  ClusterTask plain, reader, confined;
  reader.spec.has_read_api = true;
  confined.spec.confinement.by_target["/data"] = "/srv/shop";
  CHECK(supports_task(*c.store.node("old"), plain));
  CHECK(!supports_task(*c.store.node("old"), reader));
  CHECK(!supports_task(*c.store.node("old"), confined));

  c.store.cluster.documents["users"] = "{}";
  CHECK(check_manager_release(c.store, "old", "0.10.0").error().message ==
        "old runs Panal 0.10.0, which does not support users: upgrade it first");
}

TEST_CASE("an older node cannot become a manager once the swarm has stored objects") {
  test::Cluster c;
  c.store.cluster.documents["users"] = "{}";
  CHECK(check_manager_release(c.store, "old", "0.12.0").has_value());
  c.store.cluster.documents.clear();
  c.store.objects["users"] = {};
  CHECK(!check_manager_release(c.store, "old", "0.12.0"));
}

TEST_CASE("an older node cannot become a manager once the backups cover all mounts") {
  test::Cluster c;
  const auto admits_older = [&c](const BackupCoverage& coverage) {
    const BackupSettings settings{.target = {.url = "/backups"}, .coverage = coverage};
    c.store.objects[settings.kObjectId] = make_stored_object(settings.kObjectId, encode_json(settings));
    return check_manager_release(c.store, "old", "0.18.0").has_value();
  };
  CHECK(admits_older({.includes_binds = true}));
  CHECK(!admits_older({.includes_all = true}));
  CHECK(!admits_older({.included = {"/mnt/nas"}}));
}

TEST_CASE("an older node cannot become a manager once the ingress has a further port") {
  test::Cluster c;
  CHECK(check_manager_release(c.store, "old", "0.15.0").has_value());
  c.store.cluster.ingress.traefik_options["listen:ssh"] = ":22";
  CHECK(!check_manager_release(c.store, "old", "0.15.0"));
}

TEST_CASE("loopback ports stay away from nodes that would publish them on all addresses") {
  test::Cluster c;
  add_node_with_release(c, "old", NodeRole::kWorker, "0.11.0");
  ServiceSpec spec = c.make_spec("db", 1);
  spec.ports = {{.name = loopback_port_name("127.0.0.1"), .target = 80, .published = 8080}};
  ClusterTask task;
  task.ports = spec.ports;
  CHECK(supports_task(*c.store.node("old"), task));
  task.ports[0].mode = PublishMode::kHost;
  CHECK(!supports_task(*c.store.node("old"), task));

  CHECK(check_managers_support(c.store, spec).has_value());
  CHECK(check_manager_release(c.store, "old", "0.11.0").has_value());
  c.add_service(spec);
  CHECK(!check_manager_release(c.store, "old", "0.11.0"));
  add_node_with_release(c, "manager", NodeRole::kManager, "0.11.0");
  CHECK(!check_managers_support(c.store, spec));
}

}  // namespace panal
