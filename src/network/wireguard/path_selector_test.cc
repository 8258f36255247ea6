// The path simulator tests whole swarms. These tests cover what it cannot: invalid input, and the cost in a
// swarm of 10,000 nodes.
#include "network/wireguard/path_selector.h"

#include <doctest/doctest.h>

#include <algorithm>

namespace panal::wireguard {

namespace {

constexpr MonoTime kStart{1h};

// The nodes 1 to 3 are managers, and node 1 is the relay.
Topology swarm_of(NodeIndex size, NodeIndex self) {
  Topology topology{.self = self, .relay = 1};
  for (NodeIndex index = 1; index <= size; ++index) {
    const std::string name = std::to_string(index);
    topology.members.push_back({"n" + name, index, "key" + name, "192.0.2.1", index <= 3});
  }
  return topology;
}

std::string offer_from(NodeIndex from, NodeIndex to) {
  return encode_message({.from = from, .to = to, .id = {1, 1}, .offer = {.is_wanted = true}});
}

std::vector<std::string> changed_keys(const Actions& actions) {
  std::vector<std::string> keys;
  keys.reserve(actions.device.changed.size());
  for (const TunnelPeer& peer : actions.device.changed) keys.push_back(peer.public_key);
  return keys;
}

}  // namespace

TEST_CASE("path selector: a worker of a large swarm keeps the managers and its active peers") {
  PathSelector selector(swarm_of(10000, 5000), {}, {}, 1, kStart);
  const Actions actions = selector.step(kStart);
  REQUIRE(changed_keys(actions) == std::vector<std::string>{"key1", "key2", "key3"});
  CHECK(actions.device.changed[0].allowed == std::vector<std::string>{"240.80.0.0/16", "240.81.0.1/32"});
  CHECK(selector.path_to(*selector.membership().find(77)).relay_id == "n1");

  // The traffic stays on the relay while the link is probed.
  selector.note_traffic(77, kStart);
  const Actions next = selector.step(kStart);
  REQUIRE(changed_keys(next) == std::vector<std::string>{"key77"});
  CHECK(next.device.changed[0].allowed == std::vector<std::string>{"240.81.0.77/32"});
}

TEST_CASE("path selector: a manager contacts its workers gradually, and then leaves the probing to them") {
  PathSelector selector(swarm_of(300, 1), {}, {}, 1, kStart);
  const Actions first = selector.step(kStart);
  CHECK(first.device.changed.size() == 299);
  CHECK(first.probes.size() == 4);

  MonoTime last_worker_probe = kStart;
  for (MonoTime now = kStart; now < kStart + 1min; now += 1s) {
    for (const Destination& probe : selector.step(now).probes) {
      selector.on_probe_response(probe, now, 1ms);
      if (probe.node > 3) last_worker_probe = now;
    }
  }
  CHECK(last_worker_probe > kStart);
  CHECK(last_worker_probe < kStart + 25s);
  CHECK(selector.active_paths().size() == 2);
}

TEST_CASE("path selector: a restart keeps the relay of a member that is missing from the device") {
  TunnelPeerStatus relay{.public_key = "key1"};
  relay.allowed = {"240.80.0.0/16", "240.81.0.1/32"};
  relay.handshake_age = 10s;
  PathSelector selector(swarm_of(3, 3), {relay}, {}, 1, kStart);
  const std::vector<TunnelPeer> changed = selector.step(kStart).device.changed;
  const auto added = std::ranges::find(changed, "key2", &TunnelPeer::public_key);
  REQUIRE(added != changed.end());
  CHECK(added->allowed == std::vector<std::string>{"240.81.0.2/32"});
}

TEST_CASE("path selector: only managers forward messages, and only those of the sender itself") {
  const auto forwards = [](NodeIndex self, NodeIndex source) {
    PathSelector selector(swarm_of(6, self), {}, {}, 1, kStart);
    (void)selector.step(kStart);  // The first offers are of no interest.
    selector.on_datagram({source, Channel::kLink}, offer_from(5, 6), kStart);
    return !selector.step(kStart).messages.empty();
  };
  CHECK(forwards(1, 5));
  CHECK(!forwards(1, 4));
  CHECK(!forwards(4, 5));
}

TEST_CASE("path selector: a worker cannot speak for another node") {
  PathSelector selector(swarm_of(100, 4), {}, {}, 1, kStart);
  (void)selector.step(kStart);  // It adds the managers.
  selector.on_datagram({5, Channel::kPath}, offer_from(6, 4), kStart);
  selector.on_datagram({2, Channel::kLink}, offer_from(101, 4), kStart);
  CHECK(selector.step(kStart).device.is_empty());
  selector.on_datagram({2, Channel::kLink}, offer_from(6, 4), kStart);
  CHECK(changed_keys(selector.step(kStart)) == std::vector<std::string>{"key6"});
}

TEST_CASE("path selector: a worker that claims a manager's key is ignored") {
  Topology topology = swarm_of(5, 5);
  topology.members[3].public_key = "key2";
  std::ranges::reverse(topology.members);
  const Membership membership(topology);
  CHECK(membership.find(2));
  CHECK(!membership.find(4));
}

TEST_CASE("path selector: a node that has moved gives up on a silent worker sooner than on a manager") {
  PathSelector selector(swarm_of(5, 4), {}, {}, 1, kStart);
  selector.set_local_addresses({"192.168.1.2/24"}, kStart);
  for (const Destination& probe : selector.step(kStart).probes)
    selector.on_probe_response(probe, kStart, 1ms);

  std::vector<std::string> reset_keys;
  selector.set_local_addresses({"10.0.0.2/24"}, kStart + 1s);
  for (MonoTime now = kStart + 1s; now < kStart + 2s; now += 50ms)
    for (const std::string& key : selector.step(now).device.removed) reset_keys.push_back(key);
  CHECK(reset_keys == std::vector<std::string>{"key5"});
}

TEST_CASE("path selector: a response from a discarded WireGuard session does not bring the link up") {
  PathSelector selector(swarm_of(2, 2), {}, {}, 1, kStart);
  (void)selector.step(kStart);  // The first attempt.
  REQUIRE(selector.step(kStart + 1500ms).device.removed == std::vector<std::string>{"key1"});

  const auto respond = [&](MonoTime sent_at) {
    for (const Channel channel : {Channel::kLink, Channel::kPath})
      selector.on_probe_response({1, channel}, sent_at, 1ms);
    (void)selector.step(kStart + 1501ms);  // It updates the direct managers.
  };
  respond(kStart);
  CHECK(selector.direct_managers().empty());
  respond(kStart + 1500ms);
  CHECK(selector.direct_managers() == std::vector<NodeIndex>{1});
}

TEST_CASE("path selector: an attempt after a key change does not replace the last working endpoint") {
  Topology topology = swarm_of(2, 1);
  PathSelector selector(topology, {}, {}, 1, kStart);
  for (const Destination& probe : selector.step(kStart).probes)
    selector.on_probe_response(probe, kStart, 1ms);
  const auto read_endpoint = [&](const std::string& endpoint, MonoTime now) {
    selector.on_device_read({{.public_key = "key2", .endpoint = endpoint}}, now);
    return selector.endpoints().at("n2").front();
  };
  REQUIRE(read_endpoint("198.51.100.1:20001", kStart) == "198.51.100.1:20001");

  // The first read after the change shows that the peer's NAT has picked a new port.
  topology.members[0].public_key = "next-key1";
  selector.set_topology(topology, kStart + 1s);
  CHECK(read_endpoint("198.51.100.1:20002", kStart + 1s) == "198.51.100.1:20002");

  // The first attempt gets no response, so the second one goes to the advertised address.
  (void)selector.step(kStart + 1s);
  const Actions second = selector.step(kStart + 3s);
  REQUIRE(second.device.changed.size() == 1);
  REQUIRE(second.device.changed[0].endpoint == "192.0.2.1:7946");
  CHECK(read_endpoint("192.0.2.1:7946", kStart + 3s) == "198.51.100.1:20002");
}

TEST_CASE("path selector: a stalled daemon does not declare its peers down") {
  Liveness liveness;
  liveness.record_response(1ms);
  CHECK(liveness.poll(kStart, 1s));
  CHECK(liveness.poll(kStart + 1min, 1s));
  CHECK(liveness.is_up());
}

}  // namespace panal::wireguard
