#include "swarm/transport_switch.h"

#include <doctest/doctest.h>

#include "base/version.h"
#include "swarm/transport.h"

namespace panal {

namespace {

// The managers m1 and m2, and the worker w1.
struct SwitchFixture {
  Store store;

  SwitchFixture() {
    uint32_t index = 0;
    for (const std::string id : {"m1", "m2", "w1"}) {
      Node node;
      node.meta.id = id;
      node.description.hostname = id;
      node.state = NodeState::kReady;
      node.mesh_index = ++index;
      node.address = "192.168.1." + std::to_string(index);
      node.transport.public_key = "key of " + id;
      if (id.starts_with('m')) {
        node.spec.role = NodeRole::kManager;
        node.raft_id = index;
      }
      store.indexes.add(Kind::kNode, id, node);
      store.nodes[id] = node;
    }
  }

  TransportSettings& settings() { return store.cluster.transport; }
  Node& node(const std::string& id) { return store.nodes.at(id); }
  void request(TransportKind target) { settings() = request_transport(store, target).value(); }
  TransportPhase step(Duration phase_age = 0s) {
    settings() = reconcile_transport(store, phase_age);
    return settings().phase;
  }
  void report_all() {
    for (auto& [id, node] : store.nodes) node.transport.generation = settings().generation;
  }
  void advance_to(TransportPhase phase) {
    while (settings().phase != phase) {
      REQUIRE(settings().is_switching());
      report_all();
      step();
    }
  }
};

}  // namespace

TEST_CASE_FIXTURE(SwitchFixture, "transport switch: each phase waits for every ready node") {
  using enum TransportPhase;
  request(TransportKind::kWireGuard);
  for (const TransportPhase phase : {kOpeningTunnel, kCheckingTunnel, kEnteringTunnel}) {
    report_all();
    --node("w1").transport.generation;
    CHECK(step() == phase);
    CHECK(find_pending_node(store) == &node("w1"));
    report_all();
    CHECK(step() != phase);
  }
  CHECK(settings().phase == kWireGuard);
  CHECK(settings().relay == "m1");
  CHECK(request_transport(store, TransportKind::kWireGuard).value() == settings());

  request(TransportKind::kPlain);
  CHECK(settings().uses_tunnel());
  advance_to(kLeavingTunnel);
  CHECK_FALSE(settings().uses_tunnel());
  advance_to(kPlain);
  CHECK(settings().relay.empty());
}

TEST_CASE_FIXTURE(SwitchFixture, "transport switch: a node that is down delays nothing") {
  request(TransportKind::kWireGuard);
  advance_to(TransportPhase::kCheckingTunnel);
  report_all();
  node("w1").transport.generation = 0;
  node("m1").transport.unreachable_nodes = {"w1", "removed"};
  CHECK(step(20s) == TransportPhase::kCheckingTunnel);
  node("w1").state = NodeState::kDown;
  CHECK(step(20s) == TransportPhase::kEnteringTunnel);
}

TEST_CASE_FIXTURE(SwitchFixture, "transport switch: a failure names its cause and keeps the old transport") {
  request(TransportKind::kWireGuard);
  SUBCASE("no WireGuard") {
    report_all();
    node("w1").transport.error = "install it";
    CHECK(step() == TransportPhase::kPlain);
    CHECK(settings().failure == "w1 cannot use WireGuard: install it");
  }
  SUBCASE("no path") {
    advance_to(TransportPhase::kCheckingTunnel);
    report_all();
    node("w1").transport.unreachable_nodes = {"m2"};
    CHECK(step(14s) == TransportPhase::kCheckingTunnel);
    CHECK(step(15s) == TransportPhase::kPlain);
    CHECK(settings().failure.starts_with("w1 has no path to m2 on 7946/udp"));
  }
  SUBCASE("no report") {
    CHECK(step(transport_phase_timeout(store)) == TransportPhase::kPlain);
    CHECK(settings().failure.starts_with("m1 did not respond in time"));
  }
  SUBCASE("no path outside the tunnel") {
    advance_to(TransportPhase::kWireGuard);
    request(TransportKind::kPlain);
    report_all();
    node("m1").transport.unreachable_nodes = {"w1"};
    CHECK(step(15s) == TransportPhase::kEnteringTunnel);
    node("m1").transport.unreachable_nodes.clear();
    advance_to(TransportPhase::kWireGuard);
    CHECK(settings().failure.starts_with("m1 has no path to w1 at 192.168.1.3"));
  }
}

TEST_CASE_FIXTURE(SwitchFixture,
                  "transport switch: no timeout reports success while a node sends plain traffic") {
  request(TransportKind::kWireGuard);
  advance_to(TransportPhase::kEnteringTunnel);
  CHECK(step(24h) == TransportPhase::kEnteringTunnel);
  request(TransportKind::kPlain);
  request(TransportKind::kWireGuard);
  CHECK(step(24h) == TransportPhase::kEnteringTunnel);
}

TEST_CASE_FIXTURE(SwitchFixture, "transport switch: the relay is the manager that most nodes reach") {
  settings() = {.phase = TransportPhase::kWireGuard, .generation = 1, .relay = "m2"};
  step();
  CHECK(settings().relay == "m2");
  node("w1").transport.indirect_managers = {"m2"};
  step();
  CHECK(settings().relay == "m1");
  node("m1").reachable = false;
  step();
  CHECK(settings().relay == "m2");
  node("m2").state = NodeState::kDown;
  step();
  CHECK(settings().relay == "m2");
  CHECK(settings().generation == 1);
}

TEST_CASE_FIXTURE(SwitchFixture, "transport: addresses and the remedy follow the settings") {
  CHECK(peer_address(settings(), node("w1")) == "192.168.1.3:7946");
  CHECK(heartbeat_failure_message(store) == "heartbeat failure");
  settings().phase = TransportPhase::kWireGuard;
  CHECK(peer_address(settings(), node("w1")) == "240.80.0.3:7946");
  CHECK(heartbeat_failure_message(store).contains("forward 7946/udp"));
  node("m2").address = "203.0.113.1";
  CHECK(heartbeat_failure_message(store) == "heartbeat failure");

  Assignments assignments;
  assignments.transport = settings();
  assignments.mesh_nodes = {node("m1"), node("w1")};
  assignments.mesh_nodes[0].data_address = "10.0.0.1";
  assignments.mesh_nodes[1].mesh_index = 0;
  assignments.networks.emplace_back().rows = {{.node_id = "m1", .node_address = "10.0.0.1"},
                                              {.node_id = "w1", .node_address = "192.168.1.3"}};
  use_tunnel_addresses(assignments);
  REQUIRE(assignments.mesh_nodes.size() == 1);
  CHECK(data_address(assignments.mesh_nodes[0]) == "240.80.0.1");
  CHECK(assignments.networks[0].rows[0].node_address == "240.80.0.1");
  CHECK(assignments.networks[0].rows[1].node_address.empty());
}

}  // namespace panal
