#include "node/transport/peer_directory.h"

#include "base/text.h"
#include "node/transport/relay_feedback.h"
#include "node/transport/sync_server.h"

// This comes last, because it replaces the CHECK macro.
#include <doctest/doctest.h>

namespace panal {

namespace {

constexpr uint64_t kTestGeneration = 5;

// Returns the directory of n002 in a swarm of `count` nodes, whose managers are n001 and n003.
PeerDirectory make_peer_directory(uint32_t count) {
  Assignments assignments;
  assignments.transport = {
      .phase = TransportPhase::kWireGuard, .generation = kTestGeneration, .relay = "n001"};
  for (uint32_t index = 1; index <= count; ++index) {
    Node& node = assignments.mesh_nodes.emplace_back();
    node.meta.id = "n" + std::to_string(1000 + index).substr(1);
    node.mesh_index = index;
    node.transport.public_key = "key" + std::to_string(index);
    if (index != 1 && index != 3) continue;
    node.raft_id = 100 + index;
    assignments.managers.emplace_back(node.meta.id, "");
  }
  PeerDirectory directory("n002");
  directory.update(assignments);
  return directory;
}

}  // namespace

TEST_CASE("peer directory: managers are reached at their tunnel addresses") {
  const PeerDirectory directory = make_peer_directory(4);
  CHECK(directory.manager_addresses() == std::vector<std::string>{"240.80.0.1:2377", "240.80.0.3:2377"});
  CHECK(directory.index_of_raft_member(103) == 3);
  CHECK(directory.index_of_raft_member(7) == 0);

  const wireguard::Topology topology = directory.topology("in use");
  CHECK(topology.self == 2);
  CHECK(topology.relay == 1);
  REQUIRE(topology.members.size() == 4);
  CHECK(topology.members[0].public_key == "in use");
}

TEST_CASE("peer directory: a manager without a leader speaks only for itself") {
  PeerDirectory directory = make_peer_directory(4);
  DirectorySummary summary = directory.summary();
  summary.settings.generation = kTestGeneration - 1;
  summary.managers[0].public_key = "new1";
  summary.managers[1].public_key = "old3";
  directory.merge(summary, "n001", PeerDirectory::Freshness::kMaybeStale);
  CHECK(directory.find("n001")->public_key == "new1");
  CHECK(directory.find("n003")->public_key == "key3");
  CHECK(directory.settings().generation == kTestGeneration);
}

TEST_CASE("peer directory: only newer settings or the leader end the use of the tunnel") {
  using enum PeerDirectory::Freshness;
  PeerDirectory directory = make_peer_directory(4);
  directory.merge({}, "n001", kFollower);
  CHECK(directory.summary() == make_peer_directory(4).summary());
  directory.merge({}, "n001", kLeader);
  CHECK_FALSE(directory.settings().has_tunnel());
  CHECK(directory.node_count() == 0);

  directory = make_peer_directory(4);
  directory.merge({.settings = {.generation = kTestGeneration + 1}}, "n001", kMaybeStale);
  CHECK_FALSE(directory.settings().has_tunnel());
}

TEST_CASE("peer directory: a restored manager replaces the node that had its index") {
  PeerDirectory directory = make_peer_directory(4);
  const TunnelMember restored{.id = "restored", .index = 4, .public_key = "new"};
  directory.merge({.settings = directory.settings(), .managers = {restored}}, "restored",
                  PeerDirectory::Freshness::kLeader);
  CHECK(directory.find("n004") == nullptr);
  CHECK(directory.manager_addresses() == std::vector<std::string>{"240.80.0.4:2377"});
  CHECK(directory.has_key_conflict({.id = "n001", .next_public_key = "new"}));
  CHECK_FALSE(directory.has_key_conflict(restored));
}

TEST_CASE("peer directory: a node checks all others in a small swarm, and a fixed number in a large one") {
  CHECK(make_peer_directory(17).nodes_to_check().size() == 16);
  CHECK(make_peer_directory(500).nodes_to_check().size() == 17);
}

TEST_CASE("relay feedback: a node reports only a lasting lack of a direct path to the relay") {
  RelayFeedback feedback;
  const MonoTime start(100s);
  CHECK_FALSE(feedback.update({"m2"}, "m1", start));
  CHECK_FALSE(feedback.update({"m2"}, "m1", start + 1min));
  CHECK(feedback.indirect_managers().empty());

  CHECK(feedback.update({"m1", "m2"}, "m1", start + 1min) == RelayFeedback::kSettleTime);
  CHECK(feedback.indirect_managers().empty());
  feedback.update({"m1", "m2"}, "m1", start + 2min);
  CHECK(feedback.indirect_managers() == std::vector<std::string>{"m1", "m2"});

  // The leader has chosen another relay, and must not go back to the first.
  feedback.update({"m1", "m2"}, "m3", start + 3min);
  CHECK(feedback.indirect_managers().size() == 2);
  feedback.update({}, "m3", start + 4min);
  feedback.update({}, "m3", start + 5min);
  CHECK(feedback.indirect_managers().empty());
}

TEST_CASE("transport report: keys are checked before they reach any device") {
  const std::string key = base64_encode(std::string(32, 'k'));
  CHECK(validate_transport_report({}));
  CHECK(validate_transport_report({.public_key = key}));
  CHECK_FALSE(validate_transport_report({.public_key = key, .next_public_key = key}));
  CHECK_FALSE(validate_transport_report({.public_key = key + "\n"}));
  CHECK_FALSE(validate_transport_report({.public_key = base64_encode("short")}));
  CHECK_FALSE(validate_transport_report({.next_public_key = "not base64"}));
  CHECK(validate_transport_report({.indirect_managers = {"a", "b"}}));
  CHECK_FALSE(validate_transport_report({.indirect_managers = {"a", "a"}}));
}

}  // namespace panal
