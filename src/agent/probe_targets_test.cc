#include "agent/probe_targets.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "agent/path_reporter.h"
#include "base/version.h"

namespace panal {

namespace {

using Trust = NeighborMonitor::Trust;

std::string target_id(uint32_t index) { return fmt::format("{:05}", index); }

// Makes this the first of `count` nodes, of which the last `serving` have a task in the mesh.
void fill_tables(NodeTables& tables, uint32_t count, uint32_t serving) {
  tables.node_id = target_id(1);
  tables.data_address = "192.168.0.1";
  tables.assignments.mesh_subnet = "10.0.0.0/16";
  for (uint32_t index = 1; index <= count; ++index) {
    Node& node = tables.assignments.mesh_nodes.emplace_back();
    node.meta.id = target_id(index);
    node.mesh_index = index;
    node.address = format_ip4(*parse_ip4("192.168.0.0") + index);
    node.mesh_address = format_ip4(*parse_ip4("10.0.0.0") + index);
    if (index > count - serving)
      tables.assignments.mesh_rows.push_back({.node_id = node.meta.id, .serving = true});
  }
}

}  // namespace

TEST_CASE("probe targets: a small swarm probes all nodes that are not down") {
  NodeTables tables;
  fill_tables(tables, 4, 1);
  tables.assignments.mesh_nodes[1].state = NodeState::kDown;
  const ProbeTargets targets = choose_probe_targets(tables, Trust::kAfterResponse);
  CHECK(targets.idle_targets == std::set{target_id(3), target_id(4)});
  CHECK(targets.policies.at(target_id(3)) ==
        NeighborMonitor::Policy{Trust::kAfterResponse, kIdleProbeInterval});
  CHECK(targets.policies.at(target_id(4)).idle_interval == kServingProbeInterval);
  CHECK(targets.plan.uses_mesh);
  CHECK(targets.plan.spare_address.empty());
}

TEST_CASE("probe targets: 10,000 nodes are probed without traffic only if few of them serve") {
  for (const uint32_t serving : {0u, 32u, 33u, 9000u}) {
    NodeTables tables;
    fill_tables(tables, 10'000, serving);
    const ProbeTargets targets = choose_probe_targets(tables, Trust::kAfterResponse);
    CHECK(targets.idle_targets.size() == (serving <= kMaxIdleTargets ? serving : 0));
    CHECK(targets.policies.at(target_id(2)) == NeighborMonitor::Policy{.remembers_failure = false});
  }
}

TEST_CASE("probe targets: without an ingress network, the probes use the spare device") {
  NodeTables tables;
  fill_tables(tables, 3, 0);
  tables.assignments.mesh_subnet.clear();
  const ProbeTargets targets = choose_probe_targets(tables, Trust::kAfterResponse);
  CHECK(!targets.plan.uses_mesh);
  CHECK(targets.plan.spare_address == format_ip4(spare_probe_address(1)));
  CHECK(targets.nodes.at(target_id(2)).packet.vni == kSpareProbeVni);
  CHECK(targets.policies.at(target_id(2)).trust == Trust::kAfterResponse);
}

TEST_CASE("a path is not down while a node that has joined slowly sends its first probes") {
  const MonoTime silent_at{1h};
  const auto judge = [silent_at](Duration heard_after, Duration elapsed) {
    NodePath path;
    judge_silent_path({.changed_at = silent_at, .heard_at = silent_at + heard_after}, silent_at + elapsed,
                      path);
    return std::pair(path.is_down, path.is_heard);
  };
  CHECK(judge(200ms, 300ms) == std::pair(false, false));
  CHECK(judge(3s, 4s) == std::pair(true, true));
  CHECK(judge(-1s, 4s) == std::pair(true, false));
  CHECK(judge(3s, 8s) == std::pair(true, false));
}

TEST_CASE("a path report is sent when it changes, but not for each round-trip time") {
  PathReportSender sender;
  const MonoTime start{1h};
  PathReport report{.paths = {{.node_id = "a", .is_up = true, .rtt_us = 100}}};
  CHECK(!sender.take(nullptr, 1, start));
  CHECK(sender.take(&report, 1, start) == report);
  report.paths[0].rtt_us = 200;
  CHECK(!sender.take(&report, 1, start + 3s));
  CHECK(!sender.take(&report, 10, start + 1min));
  CHECK(sender.take(&report, 1, start + 1min) == report);
  report.paths[0].mtu = 1400;
  CHECK(sender.take(&report, 1, start + 1min) == report);
}

}  // namespace panal
