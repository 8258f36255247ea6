#include "agent/path_reporter.h"

#include <algorithm>

#include "agent/tunnel_paths.h"
#include "io/kernel_network.h"
#include "network/subnet.h"
#include "network/tunnel_address.h"
#include "swarm/path_summary.h"

namespace panal {

// By this time after a failure, the other node's probes would have arrived if its direction worked.
static constexpr Duration kDirectionKnownAfter = kIdleProbeInterval + 1s;
static constexpr Duration kRttReportInterval = 30s;  // It grows with the heartbeat interval.

// A probe that arrives early proves no loss: a node that has just joined sends its first ones before this
// node asks again.
void judge_silent_path(const NeighborMonitor::Status& status, MonoTime now, NodePath& path) {
  path.is_down = now - status.changed_at >= kDirectionKnownAfter;
  path.is_heard = path.is_down && now - status.heard_at < kDirectionKnownAfter;
}

std::vector<std::string> PathReporter::find_moved_paths(const TunnelPaths& tunnel) {
  std::vector<std::string> moved;
  std::map<std::string, std::string> hops;
  // These are all probed nodes: those that are probed even when idle, and those that have traffic.
  for (const auto* nodes : {&rounds_.targets().idle_targets, &rounds_.traffic()})
    for (const auto& id : *nodes)
      if (const auto path = tunnel.path_to(id))
        hops[id] = path->relay_id.empty() ? path->endpoint : path->relay_id;
  for (const auto& [id, hop] : hops)
    if (const auto old = tunnel_hops_.find(id); old != tunnel_hops_.end() && old->second != hop)
      moved.push_back(id);
  tunnel_hops_ = std::move(hops);
  return moved;
}

// Returns the nodes to report, up to the limit of a report. Silent nodes come first, then the idle targets,
// and then the other nodes that receive traffic.
std::vector<std::string> PathReporter::choose_nodes() const {
  const size_t limit = max_paths_per_report(tables_.assignments.mesh_nodes.size());
  const NeighborMonitor& neighbors = rounds_.neighbors();
  std::vector<std::string> chosen;
  for (const auto* nodes : {&neighbors.silent(), &rounds_.targets().idle_targets, &rounds_.traffic()})
    for (auto id = nodes->begin(); id != nodes->end() && chosen.size() < limit; ++id)
      if (std::ranges::find(chosen, *id) == chosen.end()) chosen.push_back(*id);
  return chosen;
}

// Describes the path to one node from the results of the probes. With a WireGuard tunnel, it adds the node's
// UDP endpoint (a direct path), or the relay.
NodePath PathReporter::make_path(const std::string& node_id, const TunnelPaths* tunnel, MonoTime now) const {
  const NeighborMonitor::Status& status = rounds_.neighbors().status(node_id);
  NodePath path{.node_id = node_id, .address = rounds_.targets().nodes.at(node_id).data_address};
  if (rounds_.neighbors().silent().contains(node_id) && !status.is_responding) {
    judge_silent_path(status, now, path);
  } else if (status.has_responded) {
    path.is_up = true;
    path.rtt_us = std::chrono::duration_cast<std::chrono::microseconds>(status.rtt).count();
    path.mtu = rounds_.mtus().mtu(node_id);
  }

  if (const auto route = tunnel ? tunnel->path_to(node_id) : std::nullopt) {
    path.address = route->endpoint;
    path.relay_id = route->relay_id;
    const bool is_relayed = !route->relay_id.empty() && !route->reason.empty();
    path.detail = (is_relayed ? "no direct path: " : "") + route->reason;
    if (!route->blocked_vnis.empty())
      path.detail += std::string(path.detail.empty() ? "" : "; ") +
                     "encrypted networks cannot use a relay that is not attached to them";
  }
  return path;
}

// Returns the address from which the leader sees this node connect if the node is behind NAT, or else an
// empty string. The result is cached until that address changes.
const std::string& PathReporter::nat_address() {
  const std::string& observed = tables_.assignments.observed_address;
  if (std::exchange(observed_address_, observed) == observed) return nat_address_;
  nat_address_.clear();
  const auto ip = parse_ip(observed);
  const auto own = kernel_.host_addresses();
  if (!ip || !own || is_tunnel_address(observed)) return nat_address_;
  const bool is_loopback = observed.starts_with("127.") || observed == "::1";
  // A host with several addresses may reach the leader from any of them, which is not NAT.
  const auto is_observed = [&](const auto& entry) { return parse_ip(entry.second) == ip; };
  if (!is_loopback && std::ranges::none_of(*own, is_observed)) nat_address_ = observed;
  return nat_address_;
}

PathReport PathReporter::make_report(const DataDevice& device, const TunnelPaths* tunnel, MonoTime now) {
  PathReport report{.port = is_tunnel_address(tables_.data_address) ? kTunnelPort : tables_.data_port,
                    .vpn_device = device.is_vpn ? device.name : "",
                    .nat_address = nat_address()};
  for (const auto& id : choose_nodes()) report.paths.push_back(make_path(id, tunnel, now));
  return report;
}

std::optional<PathReport> PathReportSender::take(const PathReport* report, uint32_t heartbeat_factor,
                                                 MonoTime now) {
  if (!report) return std::nullopt;
  PathReport stable = *report;
  for (NodePath& path : stable.paths) path.rtt_us = 0;
  const bool has_old_times = !stable.paths.empty() && now - sent_at_ >= kRttReportInterval * heartbeat_factor;
  if (sent_ == stable && !has_old_times) return std::nullopt;
  sent_ = std::move(stable);
  sent_at_ = now;
  return *report;
}

}  // namespace panal
