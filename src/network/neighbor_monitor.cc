#include "network/neighbor_monitor.h"

#include <algorithm>

namespace panal {

static constexpr int kMissedRounds = 3;              // Before a node is silent.
static constexpr int kRecoveryRounds = 3;            // With a response, before a silent node recovers.
static constexpr int kMaxRecoveryDoublings = 6;      // Of kRecoveryRounds.
static constexpr int kRetryProbes = 3;               // Per round, after a missed probe.
static constexpr Duration kFailureResetTime = 5min;  // Without a change of state.
// Silent nodes are probed this often, unless there are so many that the spacing limits the total rate.
static constexpr Duration kSilentProbeInterval = 1s;
static constexpr Duration kSilentProbeSpacing = 100ms;
static constexpr MonoTime kNextRound{};  // A due time that has always passed.

// Returns how many rounds pass before a response arrives on a slow link.
static int latency_rounds(const NeighborMonitor::Status& status) {
  return static_cast<int>(status.rtt / NeighborMonitor::kProbeInterval);
}

// ---- Events

void NeighborMonitor::set_nodes(const std::map<std::string, Policy>& nodes) {
  const auto is_removed = [&](const std::string& name) { return !nodes.contains(name); };
  std::erase_if(nodes_, [&](const auto& entry) { return is_removed(entry.first); });
  std::erase_if(silent_, is_removed);
  std::erase_if(schedule_, [&](const auto& entry) { return is_removed(entry.second); });

  unconfirmed_.clear();
  for (const auto& [name, policy] : nodes) {
    Node& node = nodes_[name];
    // The first idle probe under a new policy is sent at once. next_round() schedules the later ones.
    if (std::exchange(node.policy, policy) != policy && policy.idle_interval)
      schedule(name, node, kNextRound);
    if (policy.trust == Trust::kAfterResponse && !node.status.has_responded && !silent_.contains(name))
      unconfirmed_.insert(name);
  }
}

void NeighborMonitor::on_path_changed(const std::string& name) {
  const auto it = nodes_.find(name);
  if (it == nodes_.end()) return;
  it->second.failure_count = 0;
  // A node that is not scheduled is probed only while it is active, which happens in every round anyway.
  if (it->second.due_at) schedule(name, it->second, kNextRound);
}

void NeighborMonitor::on_response(const std::string& name, Duration rtt, MonoTime now) {
  const auto it = nodes_.find(name);
  if (it == nodes_.end()) return;
  Node& node = it->second;
  node.status.rtt = rtt;
  node.has_new_response = true;
  // The first response ends a silence at once, because a node that has just joined misses the first probes.
  if (!std::exchange(node.status.has_responded, true)) {
    unconfirmed_.erase(name);
    silent_.erase(name);
    node.failure_count = 0;
    node.status.changed_at = now;
  }
  if (!node.was_probed && silent_.contains(name)) schedule(name, node, kNextRound);  // The response was slow.
}

void NeighborMonitor::on_probe_from(const std::string& name, MonoTime now) {
  if (const auto it = nodes_.find(name); it != nodes_.end()) it->second.status.heard_at = now;
}

// ---- Rounds

// Ends a node's silence once it has responded in enough consecutive rounds.
void NeighborMonitor::record_response(const std::string& name, Node& node, MonoTime now) {
  node.status.is_responding = true;
  node.missed_rounds = 0;
  ++node.responsive_rounds;
  const int doublings = std::clamp(node.failure_count - 1, 0, kMaxRecoveryDoublings);
  if (node.responsive_rounds >= kRecoveryRounds << doublings && silent_.erase(name) > 0)
    node.status.changed_at = now;
}

// Counts a round without a response, and marks the node as silent after kMissedRounds of them.
void NeighborMonitor::record_miss(const std::string& name, Node& node, MonoTime now) {
  node.status.is_responding = false;
  // On a slow link, a response may still be on its way, so the rounds of its latency do not count.
  const int overdue_rounds = ++node.missed_rounds - latency_rounds(node.status);
  if (overdue_rounds > 0) node.responsive_rounds = 0;
  if (overdue_rounds < kMissedRounds || !silent_.insert(name).second) return;

  unconfirmed_.erase(name);
  if (now - node.status.changed_at > kFailureResetTime) node.failure_count = 0;
  ++node.failure_count;
  node.status.changed_at = now;
}

// Returns true while the node may be about to become silent or to recover: it has missed a probe, or it is
// silent and has responded.
bool NeighborMonitor::needs_every_round(const std::string& name, const Node& node) const {
  if (silent_.contains(name)) return node.responsive_rounds > 0;
  return node.missed_rounds > 0 && node.missed_rounds < kMissedRounds + latency_rounds(node.status);
}

// Returns when to probe the node if it receives no traffic, or nullopt for never. Idle probes are due at
// multiples of their interval, so that one wakeup serves all nodes.
std::optional<MonoTime> NeighborMonitor::next_idle_probe(const std::string& name, const Node& node,
                                                         MonoTime now) const {
  std::optional<Duration> interval = node.policy.idle_interval;
  if (silent_.contains(name))
    interval = std::max<Duration>(kSilentProbeInterval, kSilentProbeSpacing * silent_.size());
  if (!interval) return std::nullopt;
  return now + *interval - now.time_since_epoch() % *interval;
}

void NeighborMonitor::schedule(const std::string& name, Node& node, std::optional<MonoTime> due_at) {
  if (node.due_at) schedule_.erase({*node.due_at, name});
  node.due_at = due_at;
  if (due_at) schedule_.emplace(*due_at, name);
}

std::vector<std::string> NeighborMonitor::next_round(const std::set<std::string>& active, MonoTime now) {
  std::set<std::string> due;
  for (auto it = schedule_.begin(); it != schedule_.end() && it->first <= now; ++it) due.insert(it->second);
  for (const auto& name : active)
    if (nodes_.contains(name)) due.insert(name);

  std::vector<std::string> out;
  for (const auto& name : due) {
    Node& node = nodes_.at(name);
    if (std::exchange(node.has_new_response, false))
      record_response(name, node, now);
    else if (node.was_probed)
      record_miss(name, node, now);

    const bool is_active = active.contains(name);
    // Without `remembers_failure`, a silent node is reset when its traffic stops, and is no longer probed.
    if (!is_active && !node.policy.remembers_failure && silent_.erase(name) > 0) {
      schedule(name, node, std::nullopt);
      node = {.policy = node.policy};
      continue;
    }

    // A node that is due without a probe in the last round is due for its idle probe.
    const bool is_probed = is_active || !node.was_probed || needs_every_round(name, node);
    node.was_probed = is_probed;
    schedule(name, node, is_probed ? kNextRound : next_idle_probe(name, node, now));
    if (!is_probed) continue;
    const bool is_suspect = needs_every_round(name, node) && node.missed_rounds > latency_rounds(node.status);
    out.insert(out.end(), is_suspect ? kRetryProbes : 1, name);
  }
  return out;
}

std::optional<MonoTime> NeighborMonitor::next_round_at() const {
  if (schedule_.empty()) return std::nullopt;
  return schedule_.begin()->first;
}

}  // namespace panal
