#include "agent/reachability_monitor.h"

#include <algorithm>

#include "base/log.h"

namespace panal {

static constexpr Duration kTrafficPollInterval = 1s;
static constexpr Duration kIdlePollInterval = 10s;  // While no node has a serving endpoint.
static constexpr Duration kWithdrawDelay = 1s;  // The time that other nodes need to route around this one.

void ReachabilityMonitor::start() {
  if (scope_.size() == 0) scope_.spawn(run());
}

Task<void> ReachabilityMonitor::run() {
  std::set<std::string> active;
  std::set<std::string> responded;
  MonoTime last_poll{};
  for (;;) {
    if (loop_.now() - last_poll >= kTrafficPollInterval) {
      last_poll = loop_.now();
      co_await networks_.retry_mesh_ports();
      update_topology();
      active = co_await find_active_neighbors();
    }

    const std::vector<std::string> targets = detector_.next_round(active, responded, loop_.now());
    responded.clear();
    co_await update_unreachable_nodes();
    if (targets.empty()) {
      const bool is_idle = serving_nodes_.empty() && detector_.silent().empty();
      (void)co_await tables_.changed.wait(loop_, is_idle ? kIdlePollInterval : kTrafficPollInterval);
      continue;
    }

    if (auto responses = co_await kernel_.probe_neighbors(targets, NeighborMonitor::kProbeInterval))
      responded = std::move(*responses);
    else
      co_await loop_.sleep(kTrafficPollInterval);  // The mesh is missing or being recreated.
  }
}

// The tables can be large, so they are scanned only after a change.
void ReachabilityMonitor::update_topology() {
  if (std::exchange(topology_version_, tables_.version) == tables_.version) return;
  const Assignments& assignments = tables_.assignments;

  neighbors_.clear();
  std::set<std::string> addresses;
  for (const auto& node : assignments.mesh_nodes) {
    if (node.meta.id == tables_.node_id || node.mesh_address.empty()) continue;
    neighbors_[node.mesh_address] = {node.meta.id, data_address(node)};
    addresses.insert(node.mesh_address);
  }
  detector_.set_nodes(addresses);

  serving_nodes_.clear();
  for (const MeshRow& row : assignments.mesh_rows)
    if (row.serving) serving_nodes_.insert(row.node_id);
  for (const NetworkTable& table : assignments.networks)
    for (const EndpointRow& row : table.rows)
      if (row.serving) serving_nodes_.insert(row.node_id);
}

// Returns the mesh addresses of the serving nodes to which this node has recently sent packets.
Task<std::set<std::string>> ReachabilityMonitor::find_active_neighbors() {
  std::set<std::string> active;
  if (neighbors_.empty() || serving_nodes_.empty()) co_return active;
  const auto destinations = co_await kernel_.recent_destinations();
  if (!destinations || destinations->empty()) co_return active;
  for (const auto& [address, neighbor] : neighbors_)
    if (serving_nodes_.contains(neighbor.node_id) && destinations->contains(neighbor.data_address))
      active.insert(address);
  co_return active;
}

Task<void> ReachabilityMonitor::update_unreachable_nodes() {
  std::set<std::string> unreachable;
  for (const auto& address : detector_.silent()) unreachable.insert(neighbors_.at(address).node_id);
  if (unreachable == tables_.unreachable_nodes) co_return;

  for (const auto& id : unreachable)
    if (!tables_.unreachable_nodes.contains(id))
      log::warn("node is not responding; no longer sending it new connections", {{"node", id}});
  for (const auto& id : tables_.unreachable_nodes)
    if (!unreachable.contains(id))
      log::info("node is responding again or no longer has tasks", {{"node", id}});
  tables_.unreachable_nodes = std::move(unreachable);
  co_await networks_.reroute();
}

Task<void> ReachabilityMonitor::withdraw() {
  const Assignments& assignments = tables_.assignments;
  const auto is_local = [this](const MeshRow& row) { return row.node_id == tables_.node_id; };
  const auto has_local = [](const NetworkTable& table) {
    return std::ranges::any_of(table.rows, &EndpointRow::local);
  };
  const bool has_endpoints = std::ranges::any_of(assignments.mesh_rows, is_local) ||
                             std::ranges::any_of(assignments.networks, has_local);
  if (!has_endpoints || assignments.mesh_nodes.size() < 2) co_return;
  if (co_await kernel_.stop_answering_probes()) co_await loop_.sleep(kWithdrawDelay);
}

}  // namespace panal
