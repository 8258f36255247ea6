#include "network/neighbor_monitor.h"

#include <algorithm>

namespace panal {

static constexpr int kMissedRounds = 3;              // Before a node is silent.
static constexpr int kRecoveryRounds = 3;            // With a response, before a silent node recovers.
static constexpr int kMaxRecoveryDoublings = 6;      // Of kRecoveryRounds.
static constexpr int kRetryProbes = 3;               // Per round, after a missed probe.
static constexpr Duration kFailureResetTime = 5min;  // Without a change of state.
static constexpr std::chrono::seconds kIdleProbeInterval = 1s;
static constexpr int kMaxIdleDoublings = 6;  // Of kIdleProbeInterval.
static constexpr Duration kMaxLatency = 1s;
static constexpr Duration kIdleProbeSpacing = 100ms;

// Ends a node's silence once it has responded in enough consecutive rounds. The rounds that pass before its
// first response are taken as the latency of the link.
void NeighborMonitor::record_response(const std::string& name, Node& node, MonoTime now) {
  if (!node.has_measured_latency) node.latency_rounds = node.missed_rounds;
  node.has_responded = node.has_measured_latency = true;
  node.missed_rounds = 0;
  ++node.responsive_rounds;
  if (!silent_.contains(name) ||
      node.responsive_rounds < kRecoveryRounds << std::min(node.failure_count - 1, kMaxRecoveryDoublings))
    return;
  silent_.erase(name);
  node.changed_at = now;
}

// Marks a node as silent after too many missed rounds, unless it has never responded.
void NeighborMonitor::record_miss(const std::string& name, Node& node, MonoTime now) {
  ++node.missed_rounds;
  node.responsive_rounds = 0;
  if (!node.has_responded || silent_.contains(name) ||
      node.missed_rounds < kMissedRounds + node.latency_rounds)
    return;
  silent_.insert(name);
  if (now - node.changed_at > kFailureResetTime) node.failure_count = 0;
  ++node.failure_count;
  node.changed_at = now;
}

void NeighborMonitor::set_nodes(const std::set<std::string>& nodes) {
  const auto is_removed = [&](const std::string& name) { return !nodes.contains(name); };
  std::erase_if(nodes_, [&](const auto& entry) { return is_removed(entry.first); });
  std::erase_if(silent_, is_removed);
  std::erase_if(pending_, is_removed);
  std::erase_if(unconfirmed_, [&](const auto& entry) { return is_removed(entry.second); });
  for (const auto& name : nodes)
    if (nodes_.try_emplace(name).second) unconfirmed_.emplace(MonoTime{}, name);
}

// A node that has never responded may not support probes. The interval grows with the number of such nodes,
// so that the total probe rate is bounded.
Duration NeighborMonitor::idle_probe_interval(const Node& node) const {
  if (node.has_responded) return kIdleProbeInterval;
  if (node.idle_probes == 0) return {};
  return std::max<Duration>(kIdleProbeInterval * (1 << std::min(node.idle_probes, kMaxIdleDoublings)),
                            kIdleProbeSpacing * unconfirmed_.size());
}

std::vector<std::string> NeighborMonitor::next_round(const std::set<std::string>& active,
                                                     const std::set<std::string>& responded, MonoTime now) {
  std::set<std::string> candidates = pending_;
  for (const auto& [due_at, name] : unconfirmed_) {
    if (due_at > now) break;
    candidates.insert(name);
  }
  for (const auto* names : {&active, &responded})
    for (const auto& name : *names)
      if (nodes_.contains(name)) candidates.insert(name);
  std::vector<std::string> out;
  for (const auto& name : candidates) {
    Node& node = nodes_[name];
    if (responded.contains(name))
      record_response(name, node, now);
    else if (node.was_probed || !node.has_responded)
      record_miss(name, node, now);

    const bool is_active = active.contains(name);
    const bool is_unconfirmed_or_silent = !node.has_responded || silent_.contains(name);
    const bool sends_idle_probe =
        !is_active && is_unconfirmed_or_silent && now - node.idle_probed_at >= idle_probe_interval(node);
    if (sends_idle_probe) {
      node.idle_probed_at = now;
      ++node.idle_probes;
    }
    // Probing resumes after a pause, so measure the latency again.
    if (sends_idle_probe || (is_active && !node.was_probed)) {
      node.has_measured_latency = false;
      node.missed_rounds = 0;
    }
    node.was_probed = is_active;
    const bool is_suspect =
        is_active && node.has_responded && node.missed_rounds > 0 && !silent_.contains(name);
    if (is_active || sends_idle_probe) out.insert(out.end(), is_suspect ? kRetryProbes : 1, name);
    const bool is_unconfirmed = !node.has_responded && !is_active;
    if (is_active || (is_unconfirmed_or_silent && !is_unconfirmed))
      pending_.insert(name);
    else
      pending_.erase(name);
    unconfirmed_.erase({node.due_at, name});
    if (!is_unconfirmed) continue;
    // Count every round while a response could still arrive, because the count measures the latency.
    const bool may_still_respond = now - node.idle_probed_at < kMaxLatency;
    node.due_at = may_still_respond ? now : node.idle_probed_at + idle_probe_interval(node);
    unconfirmed_.emplace(node.due_at, name);
  }
  return out;
}

}  // namespace panal
