#include "agent/reachability_monitor.h"

#include <algorithm>

#include "agent/tunnel_paths.h"
#include "base/log.h"
#include "network/tunnel_address.h"
#include "swarm/transport.h"

namespace panal {

using Trust = NeighborMonitor::Trust;

static constexpr Duration kPollInterval = 1s;
static constexpr Duration kIdlePollInterval = 10s;  // While no node has an endpoint.
static constexpr Duration kFirstResponsePollInterval = 5ms;
static constexpr Duration kFirstResultsTimeout = 1s;
// The mesh is briefly missing while it is created or replaced. After this time, the node stops waiting for
// results that it cannot get.
static constexpr Duration kProberGracePeriod = 2s;
static constexpr Duration kMtuSettleTime = 10s;  // Longer than a search and an idle probe interval.
static constexpr Duration kWithdrawDelay = 1s;   // The time that other nodes need to route around this one.

ReachabilityMonitor::ReachabilityMonitor(Loop& loop, KernelNetwork& kernel, PathProber& prober,
                                         NodeTables& tables, ClusterNetworks& networks)
    : loop_(loop),
      prober_(prober),
      tables_(tables),
      networks_(networks),
      rounds_(prober),
      reporter_(kernel, tables, rounds_) {
  networks_.before_routing = [this] { return before_routing(); };
}

void ReachabilityMonitor::start() {
  awaits_first_results_ = true;
  tables_.has_seen_unreachable_endpoint = false;
  if (scope_.size() == 0) scope_.spawn(run());
}

void ReachabilityMonitor::set_tunnel(Tunnel* tunnel, TunnelPaths* paths) {
  if (std::exchange(tunnel_, tunnel) != tunnel) tunnel_mtus_.clear();
  tunnel_paths_ = paths;
}

// Returns null unless this node's overlay traffic uses the tunnel. An open tunnel does not imply that,
// because it is also open while a swarm switches its transport.
TunnelPaths* ReachabilityMonitor::active_tunnel() const {
  return is_tunnel_address(tables_.data_address) ? tunnel_paths_ : nullptr;
}

bool ReachabilityMonitor::any_has_serving_endpoint(const std::set<std::string>& nodes) const {
  return std::ranges::any_of(nodes,
                             [this](const auto& id) { return rounds_.targets().nodes.at(id).is_serving; });
}

// ---- Probing

Task<void> ReachabilityMonitor::run() {
  // Until there are tables, the state of an earlier daemon must keep responding to probes.
  while (targets_version_ == 0) (void)co_await tables_.changed.wait(loop_);
  for (;;) {
    rounds_.receive(loop_.now());
    const uint64_t version = targets_version_;
    const auto configured = co_await prober_.configure(rounds_.targets().plan);
    if (!configured && !failing_since_)
      log::debug("cannot probe other nodes", {{"error", configured.error().message}});
    // This keeps the time of the first failure in a series.
    failing_since_ = configured ? std::nullopt : std::optional(failing_since_.value_or(loop_.now()));
    if (configured_version_ != version || loop_.now() >= next_poll_at_) {
      configured_version_ = version;
      co_await poll();
    }

    const bool has_sent = configured && rounds_.send_round(loop_.now());
    log_changes();
    if (!awaits_first_results_ && update_unreachable_nodes()) co_await networks_.reroute();
    co_await update_mtus();
    co_await update_tunnel_routes();
    if (!tables_.assignments.mesh_nodes.empty())
      report_ = reporter_.make_report(prober_.device(), active_tunnel(), loop_.now());

    if (has_sent)
      co_await wait_for_responses();
    else
      co_await wait_for_next_round();
  }
}

// Reads the state that changes without a notification: the device's MTU, the traffic and the tunnel's paths.
Task<void> ReachabilityMonitor::poll() {
  rounds_.set_device_mtu(prober_.device().mtu);
  std::set<std::string> destinations;
  const bool is_due = loop_.now() >= next_poll_at_;
  if (is_due) {
    // Aligned like the idle probes, so that one wakeup serves both.
    next_poll_at_ = loop_.now() + kPollInterval - loop_.now().time_since_epoch() % kPollInterval;
    co_await networks_.retry_mesh_ports();
  }
  // before_routing() skips the tables of a large swarm, so their targets are updated here.
  if (targets_version_ != tables_.version && is_due) update_targets(Trust::kUntilMissed);
  if (rounds_.targets().plan.has_peers() && !failing_since_)
    if (auto recent = co_await prober_.recent_destinations()) destinations = std::move(*recent);

  if (TunnelPaths* tunnel = active_tunnel()) {
    tunnel->note_traffic(destinations);
    for (const auto& id : reporter_.find_moved_paths(*tunnel)) rounds_.on_path_changed(id);
  }
  rounds_.set_traffic(destinations, loop_.now());
}

// Waits for one probe interval, and polls for the responses of nodes that have not responded yet. A node's
// first response takes effect at once, because it gets no connections until then.
Task<void> ReachabilityMonitor::wait_for_responses() {
  const MonoTime deadline = loop_.now() + NeighborMonitor::kProbeInterval;
  while (!rounds_.neighbors().unconfirmed().empty() && loop_.now() + kFirstResponsePollInterval < deadline) {
    co_await loop_.sleep(kFirstResponsePollInterval);
    rounds_.receive(loop_.now());
    if (!awaits_first_results_ && update_unreachable_nodes()) co_await networks_.reroute();
  }
  if (loop_.now() < deadline) co_await loop_.sleep(deadline - loop_.now());
}

// Sleeps after a round without probes, until a probe or a poll is due or the tables change.
Task<void> ReachabilityMonitor::wait_for_next_round() {
  // New targets are probed at once.
  if (configured_version_ != targets_version_) co_return;
  const Assignments& assignments = tables_.assignments;
  const bool has_endpoints = !assignments.mesh_services.empty() || !assignments.networks.empty();
  const bool needs_poll = has_endpoints || targets_version_ != tables_.version || failing_since_;
  MonoTime wake_at = needs_poll ? next_poll_at_ : loop_.now() + kIdlePollInterval;
  // While the prober fails, no round can be sent. Configuring it is retried quickly during the grace period.
  if (!failing_since_)
    wake_at = std::min(wake_at, rounds_.neighbors().next_round_at().value_or(wake_at));
  else if (loop_.now() - *failing_since_ < kProberGracePeriod)
    wake_at = std::min(wake_at, loop_.now() + NeighborMonitor::kProbeInterval / 5);
  if (wake_at > loop_.now()) (void)co_await tables_.changed.wait(loop_, wake_at - loop_.now());
}

// ---- Acting on the results

void ReachabilityMonitor::update_targets(Trust idle_trust) {
  targets_version_ = tables_.version;
  rounds_.set_targets(choose_probe_targets(tables_, idle_trust));
}

// Runs before new tables are routed, so that they send nothing to a node that has not responded yet. The
// tables of a large swarm are scanned only once a second, and its new nodes are trusted until they miss
// probes. The first tables wait for the probe results, because they replace the routes of an earlier daemon.
Task<void> ReachabilityMonitor::before_routing() {
  // `mesh_nodes` includes this node, which is not a probe target.
  const bool is_small = tables_.assignments.mesh_nodes.size() <= kMaxIdleTargets + 1;
  if (!is_small && !awaits_first_results_) co_return;
  update_targets(Trust::kAfterResponse);
  tables_.changed.notify(loop_);

  if (awaits_first_results_) {
    first_tables_at_ = loop_.now();
    const auto has_results = [this] {
      return configured_version_ == targets_version_ &&
             (failing_since_ || !any_has_serving_endpoint(rounds_.neighbors().unconfirmed()));
    };
    (void)co_await poll_until(loop_, kFirstResponsePollInterval, has_results, kFirstResultsTimeout);
    awaits_first_results_ = false;
    tables_.device_mtu = prober_.device().mtu;
  }
  update_unreachable_nodes();
}

// Recomputes NodeTables::unreachable_nodes from the results of the probes. Returns true if connections must
// be routed differently.
bool ReachabilityMonitor::update_unreachable_nodes() {
  const NeighborMonitor& neighbors = rounds_.neighbors();
  std::set<std::string> unreachable = neighbors.silent();
  // A node that has not responded yet gets no connections, unless the prober has been failing for so long
  // that no response can be expected.
  if (!failing_since_ || loop_.now() - *failing_since_ < kProberGracePeriod)
    unreachable.insert(neighbors.unconfirmed().begin(), neighbors.unconfirmed().end());
  if (any_has_serving_endpoint(unreachable)) tables_.has_seen_unreachable_endpoint = true;
  if (unreachable == tables_.unreachable_nodes) return false;

  std::set<std::string> changed;
  std::ranges::set_symmetric_difference(unreachable, tables_.unreachable_nodes,
                                        std::inserter(changed, changed.end()));
  tables_.unreachable_nodes = std::move(unreachable);
  // If the probe targets are older than the tables, any changed node may have a serving endpoint.
  if (targets_version_ != tables_.version) return true;
  // Only nodes with a serving endpoint affect routing. Nodes that are no longer probed cannot be looked up.
  std::erase_if(changed, [this](const auto& id) { return !rounds_.targets().nodes.contains(id); });
  return any_has_serving_endpoint(changed);
}

// Logs the nodes that have become silent or have recovered since the last call.
void ReachabilityMonitor::log_changes() {
  std::set<std::string> silent = rounds_.neighbors().silent();
  // A node that is still joining misses its first probes, which deserves no warning.
  std::erase_if(silent, [this](const auto& id) {
    return !rounds_.neighbors().status(id).has_responded && !rounds_.targets().nodes.at(id).is_serving;
  });
  if (silent == logged_silent_) return;
  const auto hostname = [this](const std::string& id) {
    const Node* node = find_mesh_node(tables_.assignments, id);
    return node ? node->description.hostname : "";
  };
  for (const auto& id : silent)
    if (!logged_silent_.contains(id))
      log::warn("node is not responding; no longer sending it new connections",
                {{"node", id}, {"hostname", hostname(id)}});
  for (const auto& id : logged_silent_)
    if (!silent.contains(id) && rounds_.targets().nodes.contains(id))
      log::info("node is responding again or no longer has tasks",
                {{"node", id}, {"hostname", hostname(id)}});
  logged_silent_ = silent;
}

// Copies the measured MTUs to NodeTables, and applies them if they have changed. An MTU that an earlier
// daemon has lowered must not be raised merely because its path is not measured yet. The first results are
// therefore applied together, and `may_lift_mtus` stays false while other nodes may still announce theirs.
Task<void> ReachabilityMonitor::update_mtus() {
  if (awaits_first_results_) co_return;
  const PathMtuMonitor& mtus = rounds_.mtus();
  const bool is_settled = tables_.may_lift_mtus || loop_.now() - first_tables_at_ >= kMtuSettleTime;
  // The first results wait until all searches have finished, but at most for kMtuSettleTime.
  if (!tables_.has_path_mtus && !mtus.searching().empty() && !is_settled) co_return;

  const int device_mtu = prober_.device().mtu;
  if (!tables_.has_path_mtus || is_settled != tables_.may_lift_mtus || device_mtu != tables_.device_mtu ||
      mtus.limits() != tables_.path_mtus) {
    for (const auto& [id, mtu] : mtus.limits())
      if (mtu != tables_.path_mtu(id))
        log::info("found the MTU of the path to a node", {{"node", id}, {"mtu", mtu}});
    tables_.has_path_mtus = true;
    tables_.may_lift_mtus = is_settled;
    tables_.device_mtu = device_mtu;
    tables_.path_mtus = mtus.limits();
    co_await networks_.apply_mtus();
  }
}

// Gives the tunnel's route to each probed node the MTU of its path. Each measured path is set once, even to
// the full size, because an earlier daemon may have limited it.
Task<void> ReachabilityMonitor::update_tunnel_routes() {
  if (!active_tunnel()) co_return tunnel_mtus_.clear();
  std::map<std::string, int> changed;
  const ProbeTargets& targets = rounds_.targets();
  for (const auto* nodes : {&targets.idle_targets, &rounds_.traffic()}) {
    for (const auto& id : *nodes) {
      const std::string& address = targets.nodes.at(id).data_address;
      const int mtu = rounds_.mtus().mtu(id);
      if (mtu != 0 && std::exchange(tunnel_mtus_[address], mtu) != mtu) changed[address] = mtu;
    }
  }
  for (const auto& [address, mtu] : changed)
    if (!tunnel_ || !co_await tunnel_->set_path_mtu(address, mtu)) tunnel_mtus_.erase(address);  // To retry.
}

// ---- Leaving

Task<void> ReachabilityMonitor::withdraw() {
  const Assignments& assignments = tables_.assignments;
  const auto is_local = [this](const MeshRow& row) { return row.node_id == tables_.node_id; };
  const auto has_local = [](const NetworkTable& table) {
    return std::ranges::any_of(table.rows, &EndpointRow::local);
  };
  const bool has_endpoints = std::ranges::any_of(assignments.mesh_rows, is_local) ||
                             std::ranges::any_of(assignments.networks, has_local);
  // No other node sends connections here, so there is nothing to wait for.
  if (!has_endpoints || assignments.mesh_nodes.size() < 2) co_return;
  if (co_await prober_.stop_answering()) co_await loop_.sleep(kWithdrawDelay);
}

Task<void> ReachabilityMonitor::leave() {
  update_targets(Trust::kUntilMissed);
  report_.reset();
  if (const auto removed = co_await prober_.configure({}); !removed)
    log::warn("failed to remove the rules for probes", {{"error", removed.error().message}});
}

}  // namespace panal
