// Detects which of the nodes that this node sends traffic to have stopped responding. The caller probes them
// in rounds, and their kernels respond. A node that misses several rounds is silent until it has responded
// for a while. That time doubles with each failure, so that an unreliable link does not move connections back
// and forth.
//
// The verdict is local: another node may still reach a node that is silent here. Pure.
#pragma once
#include <map>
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

  // Sets all nodes of the mesh. Call it before the first round and whenever a node joins or leaves.
  void set_nodes(const std::set<std::string>& nodes);
  // Advances by one round and returns the nodes to probe. `active` are the nodes that receive traffic from
  // this one, and `responded` those that have responded since the last round. A node that just missed a probe
  // is listed several times, because packets get lost. The cost is proportional to the number of active and
  // silent nodes.
  std::vector<std::string> next_round(const std::set<std::string>& active,
                                      const std::set<std::string>& responded, MonoTime now);
  const std::set<std::string>& silent() const { return silent_; }

 private:
  struct Node {
    bool has_responded = false;         // A node that never responded may not support probes.
    bool was_probed = false;            // In the last round.
    bool has_measured_latency = false;  // Since probing resumed.
    int missed_rounds = 0;              // Since its last response.
    int latency_rounds = 0;             // Rounds that a response takes on a slow link.
    int responsive_rounds = 0;          // Consecutive rounds with a response.
    int failure_count = 0;              // How often it became silent recently.
    int idle_probes = 0;                // Probes sent while it was not active.
    MonoTime changed_at{};              // When it last became silent or recovered.
    MonoTime idle_probed_at{};          // When it was last probed while not active.
    MonoTime due_at{};                  // Its key in unconfirmed_.
  };
  Duration idle_probe_interval(const Node& node) const;
  void record_response(const std::string& name, Node& node, MonoTime now);
  void record_miss(const std::string& name, Node& node, MonoTime now);

  std::map<std::string, Node> nodes_;
  std::set<std::string> silent_;
  std::set<std::string> pending_;  // The silent nodes and those probed in the last round.
  // Inactive nodes that have never responded, ordered by when to consider them again. They cost nothing until
  // then.
  std::set<std::pair<MonoTime, std::string>> unconfirmed_;
};

}  // namespace panal
