// Tests the control API against an in-memory cluster, without HTTP.
#include <doctest/doctest.h>

#include "base/text.h"
#include "store/rules.h"
#include "swarm/control/lookup.h"
#include "swarm/control/networks.h"
#include "swarm/control/nodes.h"
#include "swarm/control/secrets.h"
#include "swarm/control/services.h"
#include "swarm/control/swarm_settings.h"
#include "swarm/spec/label_scope.h"
#include "swarm/testing/fake_cluster_test.h"

namespace panal {
namespace {

struct ControlledCluster : test::Cluster {
  control::Context context() { return {store, random, now}; }

  // Applies the command, and returns an empty string or the error message.
  std::string submit(const Result<Command>& command) {
    if (!command) return command.error().message;
    const auto applied = store.apply(store.index + 1, *command);
    return applied ? "" : applied.error().message;
  }

  std::string create(ServiceSpec spec) {
    control::normalize_service_spec(context(), spec);
    const auto service = control::new_service(context(), std::move(spec));
    return service ? submit(control::create_service(context(), *service)) : service.error().message;
  }

  const Service& web() const { return *control::find_service(store, "web").value(); }
};

}  // namespace

TEST_CASE("control: an invalid service spec is rejected with the reason") {
  using Edit = void (*)(ServiceSpec&);
  const std::pair<Edit, const char*> cases[] = {
      {[](ServiceSpec& s) { s.name = "a b"; }, "name must be valid as a DNS name component"},
      {[](ServiceSpec& s) { s.task.limits.memory_bytes = -1; }, "Must be at least 4MiB"},
      {[](ServiceSpec& s) { s.task.restart.condition = OpenEnum<RestartCondition>::parse("always"); },
       "invalid restart condition always"},
      {[](ServiceSpec& s) { s.rollback.emplace().order = OpenEnum<UpdateOrder>::parse("x"); },
       "invalid update order: \"x\""},
      {[](ServiceSpec& s) { s.task.networks.push_back({"missing", {}}); }, "network missing not found"},
      {[](ServiceSpec& s) { s.task.container.secrets.push_back({.name = "key"}); }, "secret key not found"},
      {[](ServiceSpec& s) { s.ports.push_back({.target = 80}); }, "no ingress network is present"},
      {[](ServiceSpec& s) { s.labels["panal.rebalance"] = "maybe"; }, "the value must be yes or no"}};
  ControlledCluster cluster;
  for (const auto& [edit, reason] : cases) {
    ServiceSpec spec = cluster.make_spec("web", 1);
    edit(spec);
    const std::string error = cluster.create(spec);
    CHECK_MESSAGE(error.ends_with(reason), error);
  }
  CHECK(cluster.store.services.empty());
}

TEST_CASE("control: only another user's write makes a service update stale") {
  ControlledCluster cluster;
  REQUIRE(cluster.create(cluster.make_spec("web", 1)).empty());
  control::ServiceUpdate update{.version = cluster.web().meta.version, .spec = cluster.web().spec};
  update.spec->task.container.image = "image:2";

  cluster.put(Kind::kService, cluster.web());
  CHECK(cluster.submit(control::update_service(cluster.context(), "web", update)).empty());
  CHECK(cluster.submit(control::update_service(cluster.context(), "web", update)) ==
        out_of_sequence().error().message);

  const control::ServiceUpdate rollback{.version = cluster.web().meta.version, .spec = std::nullopt};
  CHECK(cluster.submit(control::update_service(cluster.context(), "web", rollback)).empty());
  CHECK(cluster.web().spec.task.container.image == "image:1");
}

TEST_CASE("control: a service with an error from an older release can be updated, but not made worse") {
  ControlledCluster cluster;
  ServiceSpec spec = cluster.make_spec("web", 1);
  spec.task.restart.window = -1;
  cluster.add_service(spec);
  spec.replicas = 2;
  const uint64_t version = cluster.web().meta.version;
  CHECK(control::update_service(cluster.context(), "web", {version, spec}).has_value());
  spec.task.restart.delay = -1;
  CHECK(!control::update_service(cluster.context(), "web", {version, spec}).has_value());
}

TEST_CASE("control: an ID takes precedence over a name, and a prefix must be unique") {
  ControlledCluster cluster;
  cluster.add_node("abc");
  Node other = cluster.add_node("abd");
  other.description.hostname = "abc";
  cluster.put(Kind::kNode, other);
  CHECK(control::find_node(cluster.store, "abc").value()->meta.id == "abc");
  CHECK(control::find_node(cluster.store, "ab")
            .error()
            .message.ends_with("node ab is ambiguous (2 matches found)"));
  CHECK(control::find_node(cluster.store, "x").error().code == Code::kNotFound);
  CHECK(control::find_task(cluster.store, "").error().code == Code::kNotFound);
}

TEST_CASE("control: removing a ready node needs force, and a demotion needs the manager's consent") {
  ControlledCluster cluster;
  Node node = cluster.add_node("a");
  CHECK(!control::remove_node(cluster.context(), "a", control::NodeRemoval::kIfDown).has_value());
  CHECK(control::remove_node(cluster.context(), "a", control::NodeRemoval::kForce).has_value());

  node.spec.role = NodeRole::kManager;
  node.raft_id = 1;
  cluster.put(Kind::kNode, node);
  CHECK(!control::remove_node(cluster.context(), "a", control::NodeRemoval::kForce).has_value());
  control::Context context = cluster.context();
  context.check_demotion = [](const Node&) -> Result<> { return fail(Code::kInvalid, "no quorum"); };
  CHECK(cluster.submit(control::update_node(context, "a", cluster.store.index, NodeSpec{})) == "no quorum");
}

TEST_CASE("control: a rejected network says what to change") {
  ControlledCluster cluster;
  Network network;
  network.name = "meet.jitsi";
  CHECK(control::new_network(cluster.context(), network).error().message.contains("no dots"));
  network.name = "mail";
  network.options["com.docker.network.bridge.name"] = "br-mail";
  CHECK(control::new_network(cluster.context(), network).error().message.ends_with("remove it"));
}

TEST_CASE("control: of two concurrent requests for an ingress network, only one succeeds") {
  ControlledCluster cluster;
  const auto request = [&](const char* name) {
    Network network;
    network.name = name;
    network.ingress = true;
    return control::create_network(cluster.context(),
                                   control::new_network(cluster.context(), network).value());
  };
  const auto first = request("first");
  const auto second = request("second");
  CHECK(cluster.submit(first).empty());
  CHECK(!cluster.submit(second).empty());
  CHECK(cluster.submit(request("second")).ends_with("is already present"));
}

TEST_CASE("control: the leader rejects an overlay whose VNI or subnet was taken concurrently") {
  ControlledCluster cluster;
  const auto request = [&](const char* name, const char* subnet) {
    Network network;
    network.name = name;
    network.pools = {{.subnet = subnet}};
    return control::create_network(cluster.context(),
                                   control::new_network(cluster.context(), network).value())
        .value();
  };
  const Command first = request("first", "10.7.0.0/16");
  const Command same_vni = request("second", "10.8.0.0/24");
  ++cluster.store.index;  // The VNI depends on the index.
  const Command overlapping = request("second", "10.7.1.0/24");
  const Command distinct = request("second", "10.8.0.0/24");
  CHECK(control::creates_overlay(first));
  REQUIRE(cluster.submit(first).empty());
  CHECK(!control::recheck_new_overlays(cluster.store, same_vni));
  CHECK(!control::recheck_new_overlays(cluster.store, overlapping));
  CHECK(control::recheck_new_overlays(cluster.store, distinct));
}

TEST_CASE("control: a secret in use cannot be removed, and only a versioned one can change") {
  ControlledCluster cluster;
  control::SecretSpec secret{.name = "key", .data = base64_encode("one")};
  REQUIRE(cluster.submit(control::create_secret(cluster.context(), Kind::kSecret, secret)).empty());
  const Meta meta = cluster.store.secrets.begin()->second.meta;
  ServiceSpec spec = cluster.make_spec("web", 1);
  spec.task.container.secrets.push_back({.file_name = "key", .id = meta.id, .name = "key"});
  REQUIRE(cluster.create(spec).empty());
  CHECK(control::remove_secret(cluster.context(), Kind::kSecret, "key")
            .error()
            .message.ends_with("secret 'key' is in use by the following service: web"));

  secret.data = base64_encode("two");
  const auto update = [&] {
    return cluster.submit(
        control::update_secret(cluster.context(), Kind::kSecret, "key", {meta.version, secret}));
  };
  CHECK(update().contains("only updates to Labels are allowed"));
  secret.labels[kVersionsLabel] = "1";
  CHECK(update().empty());
  CHECK(control::find_secret(cluster.store, Kind::kSecret, "key").value()->data == "two");
}

TEST_CASE("control: the unlock key changes only when autolock is enabled or the key rotates") {
  ControlledCluster cluster;
  cluster.set_history_limit(5);
  const auto key_after = [&](bool autolock, bool rotate, const char* spare_key) {
    control::SwarmUpdate update = control::unchanged_swarm(cluster.store);
    update.autolock = autolock;
    update.rotate_unlock_key = rotate;
    update.spare_unlock_key = spare_key;
    CHECK(cluster.submit(control::update_swarm(cluster.context(), update)).empty());
    return cluster.store.cluster.unlock_key;
  };
  CHECK(key_after(true, false, "a") == "a");
  CHECK(key_after(true, false, "b") == "a");
  CHECK(key_after(true, true, "c") == "c");
  CHECK(key_after(false, true, "d").empty());
}

}  // namespace panal
