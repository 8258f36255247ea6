// Sends one round of probes at a time, and passes what arrives to the two pure monitors that it owns: one
// decides which nodes are silent, and the other finds the MTU of each path. The caller provides the timing.
//
// A probe is a small packet that is sent over VXLAN to another node, which responds to it. A node is
// unconfirmed until its first response, and silent once it has missed its probes. An MTU search sends padded
// probes to find the largest size that arrives.
#pragma once
#include <array>

#include "agent/probe_targets.h"
#include "network/path_mtu.h"

namespace panal {

class ProbeRounds {
 public:
  explicit ProbeRounds(PathProber& prober) : prober_(prober) {}

  // Replaces the targets, and restarts the probing of each path on which an address has changed.
  void set_targets(ProbeTargets targets);
  // Sets the data addresses that receive traffic, and starts the MTU searches that are due.
  void set_traffic(const std::set<std::string>& destinations, MonoTime now);
  void set_device_mtu(int mtu) { mtus_.set_device_mtu(mtu); }
  // Restarts the probing and the MTU search for a node, because its packets take a different path.
  void on_path_changed(const std::string& node_id);

  // Returns true if it sent anything. The next round must then wait for NeighborMonitor::kProbeInterval.
  bool send_round(MonoTime now);
  // Reads the probes and responses that have arrived.
  void receive(MonoTime now);

  const ProbeTargets& targets() const { return targets_; }
  const std::set<std::string>& traffic() const { return traffic_; }
  const NeighborMonitor& neighbors() const { return neighbors_; }
  const PathMtuMonitor& mtus() const { return mtus_; }

 private:
  // A tag below this number is the round of a small probe. Any other is the size of a padded probe.
  static constexpr uint16_t kRoundTags = 16;

  void refresh_mtu(const std::string& node_id, MonoTime now);
  void send(const std::string& node_id, uint16_t tag, int packet_bytes);

  PathProber& prober_;
  ProbeTargets targets_;
  std::set<std::string> traffic_;  // The IDs of the nodes that receive traffic.
  NeighborMonitor neighbors_;
  PathMtuMonitor mtus_;
  uint16_t round_tag_ = 0;
  std::array<MonoTime, kRoundTags> sent_at_{};  // By tag.
};

}  // namespace panal
