// Decides which nodes to probe, and which of them have stopped responding. The caller probes in rounds, and
// the nodes' kernels respond. A node that misses several rounds is silent until it has responded for a while.
// That time doubles with each failure, so that an unreliable link does not move connections back and forth.
//
// The verdict is local: another node may still reach a node that is silent here. This code does no I/O.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"

namespace panal {

class NeighborMonitor {
 public:
  // Three missed rounds take about half a second.
  static constexpr Duration kProbeInterval = 150ms;

  // How a node is treated until its first response.
  enum class Trust {
    kAfterResponse,  // It is unconfirmed, and becomes silent if it misses its probes.
    kUntilMissed,    // It becomes silent if it misses its probes.
  };
  struct Policy {
    Trust trust = Trust::kUntilMissed;
    // How often the node is probed while it receives no traffic. If unset, an idle node is probed only after
    // a missed probe or while it is silent.
    std::optional<Duration> idle_interval;
    // If false, a failure is forgotten once the node receives no more traffic.
    bool remembers_failure = true;
    bool operator==(const Policy&) const = default;
  };
  struct Status {
    bool has_responded = false;
    bool is_responding = false;  // It responded in the last round in which it was probed.
    Duration rtt{};              // Of its last response.
    MonoTime changed_at{};       // When it last became silent or recovered.
    MonoTime heard_at{};         // When the last probe that it sent arrived here.
  };

  // Sets all nodes that may be probed.
  void set_nodes(const std::map<std::string, Policy>& nodes);
  // Probes the node in the next round and forgets its earlier failures, because its path has changed.
  void on_path_changed(const std::string& name);
  // Records that the node has answered a probe. The next round counts it, but a node's very first response
  // confirms the node and ends its silence at once.
  void on_response(const std::string& name, Duration rtt, MonoTime now);
  // Records that the node's own probe has arrived here. It only sets Status::heard_at, and ends no silence.
  void on_probe_from(const std::string& name, MonoTime now);

  // Advances by one round and returns the nodes to probe. `active` are the nodes that receive traffic from
  // this one. A node that just missed a probe is listed several times, because packets get lost. The cost is
  // proportional to the number of nodes that are probed.
  std::vector<std::string> next_round(const std::set<std::string>& active, MonoTime now);
  // Returns when the next round is due if no node receives traffic, or nullopt if no node is scheduled.
  std::optional<MonoTime> next_round_at() const;

  // The nodes that have stopped responding. The agent sends no new connections to their tasks.
  const std::set<std::string>& silent() const { return silent_; }
  // The nodes with Trust::kAfterResponse that have neither responded nor become silent yet. The agent holds
  // back connections to them, too.
  const std::set<std::string>& unconfirmed() const { return unconfirmed_; }
  // The node must be one of set_nodes().
  const Status& status(const std::string& name) const { return nodes_.at(name).status; }

 private:
  struct Node {
    Policy policy;
    Status status;
    bool was_probed = false;         // In the last round.
    bool has_new_response = false;   // Since the last round that considered it.
    int missed_rounds = 0;           // Since its last response.
    int responsive_rounds = 0;       // Consecutive rounds with a response.
    int failure_count = 0;           // How often it became silent recently.
    std::optional<MonoTime> due_at;  // Its key in schedule_.
  };
  void record_response(const std::string& name, Node& node, MonoTime now);
  void record_miss(const std::string& name, Node& node, MonoTime now);
  bool needs_every_round(const std::string& name, const Node& node) const;
  std::optional<MonoTime> next_idle_probe(const std::string& name, const Node& node, MonoTime now) const;
  void schedule(const std::string& name, Node& node, std::optional<MonoTime> due_at);

  std::map<std::string, Node> nodes_;
  std::set<std::string> silent_, unconfirmed_;
  std::set<std::pair<MonoTime, std::string>> schedule_;  // When each node is considered next.
};

}  // namespace panal
