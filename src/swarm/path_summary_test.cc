#include "swarm/path_summary.h"

#include <doctest/doctest.h>

#include "network/public_address.h"

namespace panal {

namespace {

// The nodes node1 to node3, with the IDs "1" to "3" and private addresses.
struct SummaryFixture {
  std::vector<Node> nodes = std::vector<Node>(3);
  TransportSettings transport;
  PathReports reports;

  SummaryFixture() {
    for (size_t i = 0; i < nodes.size(); ++i) {
      nodes[i].meta.id = std::to_string(i + 1);
      nodes[i].description.hostname = "node" + nodes[i].meta.id;
      nodes[i].address = "10.0.0." + nodes[i].meta.id;
      nodes[i].state = NodeState::kReady;
      reports[nodes[i].meta.id].port = 4789;
    }
  }
  SwarmPaths summarize(std::vector<std::string> node_ids = {}) const {
    std::vector<const Node*> pointers;
    pointers.reserve(nodes.size());
    for (const Node& node : nodes) pointers.push_back(&node);
    return summarize_paths(pointers, transport, reports,
                           {.lists_paths = true, .node_ids = std::move(node_ids)});
  }
};

}  // namespace

TEST_CASE("path summary: both ends of a one-way loss report the same problem") {
  SummaryFixture fixture;
  fixture.reports["1"].paths = {
      {.node_id = "2", .is_down = true, .is_heard = true},
      {.node_id = "3", .relay_id = "2", .is_up = true, .rtt_us = 1500, .mtu = 1420}};
  fixture.reports["2"].paths = {{.node_id = "1", .is_down = true}, {.node_id = "removed", .is_down = true}};
  const SwarmPaths paths = fixture.summarize();
  REQUIRE(paths.problems.size() == 1);
  CHECK(paths.problems[0].message == "node2 gets no packets on 4789/udp from node1");
  REQUIRE(paths.paths.size() == 3);
  CHECK(paths.paths[0].kind == kNoPath);
  CHECK(paths.paths[0].message == paths.paths[2].message);
  CHECK(paths.paths[1].relay == "node2");
  CHECK(paths.paths[1].rtt_ns == 1'500'000);
  CHECK(fixture.summarize({"3"}).paths.size() == 1);
}

TEST_CASE("path summary: an open result and a node that is down are no problems") {
  SummaryFixture fixture;
  fixture.nodes[2].state = NodeState::kDown;
  fixture.reports["1"].paths = {{.node_id = "2"}, {.node_id = "3", .is_down = true}};
  const SwarmPaths paths = fixture.summarize();
  CHECK(paths.problems.empty());
  CHECK(paths.paths.at(0).message == "waiting for a response");
  CHECK(paths.paths.at(1).message == "node3 is down");
}

TEST_CASE("path summary: public addresses and NAT cause warnings, except on a VPN and with WireGuard") {
  SummaryFixture fixture;
  CHECK(fixture.summarize().warnings.empty());
  fixture.nodes[0].address = "203.0.113.1";
  fixture.reports["2"].nat_address = "203.0.113.150";
  const auto warnings = fixture.summarize().warnings;
  REQUIRE(warnings.size() == 2);
  CHECK(warnings[0].contains("node1 (203.0.113.1) has a public address"));
  CHECK(warnings[1].contains("node2 (seen as 203.0.113.150) is behind NAT"));
  for (const auto& warning : warnings) CHECK(warning.contains("panal swarm update --transport wireguard"));

  fixture.transport.phase = TransportPhase::kWireGuard;
  CHECK(fixture.summarize().warnings.empty());
  fixture.transport.phase = TransportPhase::kPlain;
  fixture.reports["2"].vpn_device = "tailscale0";
  fixture.reports.erase("1");
  CHECK(fixture.summarize().warnings.empty());
}

TEST_CASE("path summary: a report from another node is bounded and printable") {
  PathReport report{.vpn_device = "a\x1b[2J\n"};
  report.paths.resize(1000, {.rtt_us = INT64_MAX, .detail = std::string(10'000, 'x')});
  report = sanitize_report(report);
  CHECK(report.vpn_device == "a?[2J?");
  CHECK(report.paths.size() == kMaxReportedPaths);
  CHECK(report.paths[0].detail.size() == 256);
  CHECK(report.paths[0].detail.capacity() < 1000);
  CHECK(report.paths[0].rtt_us == 60'000'000);
}

TEST_CASE("path summary: a hostname cannot put control characters into a warning") {
  SummaryFixture fixture;
  fixture.nodes[0].description.hostname = "a\x1b[2J\nb";
  fixture.reports["2"].paths.push_back({.node_id = "1", .is_down = true});
  const auto problems = fixture.summarize().problems;
  REQUIRE(problems.size() == 1);
  CHECK(problems[0].message.ends_with("from a\\x1b[2J b"));
}

TEST_CASE("the documentation ranges count as public addresses") {
  for (const char* address :
       {"192.0.2.1", "198.51.100.1", "203.0.113.1", "8.8.8.8", "172.32.0.1", "2001:db8::1"})
    CHECK(is_public_address(address));
  for (const char* address : {"10.1.2.3", "172.31.0.1", "192.168.1.1", "100.100.0.1", "127.0.0.1",
                              "169.254.0.1", "240.80.0.1", "fd00::1", "fe80::1", "::1", "", "example.org"})
    CHECK(!is_public_address(address));
}

}  // namespace panal
