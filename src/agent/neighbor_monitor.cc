// Stops sending new connections to unreachable nodes, long before the leader reschedules their tasks. Only
// nodes that receive traffic from this one are probed, so the cost does not grow with the size of the
// cluster.
#include <algorithm>

#include "agent/task_executor.h"
#include "base/log.h"

namespace panal {

static constexpr Duration kTrafficPollInterval = 1s;
static constexpr Duration kIdlePollInterval = 10s;  // While no node has a serving endpoint.
static constexpr Duration kWithdrawDelay = 1s;  // The time that other nodes need to route around this one.

void TaskExecutor::start_neighbor_monitor() {
  if (std::exchange(monitoring_, true)) return;
  scope_.spawn(watch_neighbors());
}

// Returns all other nodes by mesh address.
std::map<std::string, TaskExecutor::Neighbor> TaskExecutor::neighbors() const {
  std::map<std::string, Neighbor> out;
  for (const auto& n : assignments_.mesh_nodes)
    if (n.meta.id != node_id_ && !n.mesh_address.empty()) out[n.mesh_address] = {n.meta.id, data_address(n)};
  return out;
}

// Returns the nodes that have a serving endpoint.
static std::set<std::string> serving_nodes(const Assignments& a) {
  std::set<std::string> out;
  for (const auto& row : a.mesh_rows)
    if (row.serving) out.insert(row.node_id);
  for (const auto& table : a.networks)
    for (const auto& row : table.rows)
      if (row.serving) out.insert(row.node_id);
  return out;
}

// The tables can be large, so the loop scans them only after a change, and at most once a second.
Task<void> TaskExecutor::watch_neighbors() {
  NeighborMonitor detector;
  Topology topology;
  std::set<std::string> active, responded;
  MonoTime last_poll{};
  std::optional<uint64_t> known_version;  // The version that `topology` reflects.
  for (;;) {
    if (deps_.loop.now() - last_poll >= kTrafficPollInterval) {
      last_poll = deps_.loop.now();
      co_await retry_mesh_ports();
      if (std::exchange(known_version, assignments_version_) != assignments_version_) {
        topology = {neighbors(), serving_nodes(assignments_)};
        std::set<std::string> nodes;
        for (const auto& [address, node] : topology.nodes) nodes.insert(address);
        detector.set_nodes(nodes);
      }
      active.clear();
      std::set<std::string> sent;
      if (!topology.nodes.empty() && !topology.serving.empty())
        sent = (co_await deps_.networks.kernel().recent_destinations()).value_or(std::set<std::string>{});
      if (!sent.empty())
        for (const auto& [address, node] : topology.nodes)
          if (topology.serving.contains(node.id) && sent.contains(node.data_address)) active.insert(address);
    }
    const std::vector<std::string> targets = detector.next_round(active, responded, deps_.loop.now());
    std::set<std::string> unreachable;
    for (const auto& address : detector.silent()) unreachable.insert(topology.nodes.at(address).id);
    if (unreachable != unreachable_nodes_) co_await set_unreachable_nodes(std::move(unreachable));
    responded.clear();
    if (targets.empty()) {
      const bool needed = !topology.serving.empty() || !detector.silent().empty();
      (void)co_await tables_applied_.wait(deps_.loop, needed ? kTrafficPollInterval : kIdlePollInterval);
      continue;
    }
    auto responses =
        co_await deps_.networks.kernel().probe_neighbors(targets, NeighborMonitor::kProbeInterval);
    if (responses)
      responded = std::move(*responses);
    else
      co_await deps_.loop.sleep(kTrafficPollInterval);  // The mesh is missing or being recreated.
  }
}

Task<void> TaskExecutor::set_unreachable_nodes(std::set<std::string> unreachable) {
  for (const auto& id : unreachable)
    if (!unreachable_nodes_.contains(id))
      log::warn("msg=\"node is not responding; no longer sending it new connections\" node={}", id);
  for (const auto& id : unreachable_nodes_)
    if (!unreachable.contains(id))
      log::info("msg=\"node is responding again or no longer has tasks\" node={}", id);
  unreachable_nodes_ = std::move(unreachable);
  auto lock = co_await mutex_.lock(deps_.loop);
  if (has_only_saved_tables()) co_return;
  auto mesh = co_await apply_mesh(assignments_);
  auto vips = co_await apply_vips();
  if (!mesh || !vips)
    log::warn("msg=\"failed to route connections away from unresponsive nodes\" error=\"{}\"",
              (mesh ? vips : mesh).error().message);
}

// A leaving node first stops responding to probes. Its tasks keep serving until the other nodes have noticed,
// so that no connection reaches a stopped task.
Task<void> TaskExecutor::withdraw() {
  const auto is_local = [this](const MeshRow& row) { return row.node_id == node_id_; };
  const auto has_local = [](const NetworkTable& table) {
    return std::ranges::any_of(table.rows, &EndpointRow::local);
  };
  const bool has_endpoints = std::ranges::any_of(assignments_.mesh_rows, is_local) ||
                             std::ranges::any_of(assignments_.networks, has_local);
  if (!has_endpoints || assignments_.mesh_nodes.size() < 2) co_return;
  if (co_await deps_.networks.kernel().stop_answering_probes()) co_await deps_.loop.sleep(kWithdrawDelay);
}

}  // namespace panal
