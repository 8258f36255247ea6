// Which of the nodes that this one sends to have fallen silent. Each is asked in rounds, and its kernel
// answers. Who misses some rounds is silent until it has answered again for a while: longer each time, so
// that a bad line does not move connections to and fro. What is decided holds for this node alone: another
// may still reach who is silent here. Pure.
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
  /// Three rounds without an answer are half a second.
  static constexpr Duration kProbeInterval = 150ms;

  /// All that there are. Before the first round, and when somebody has come or gone.
  void set_nodes(const std::set<std::string>& nodes);
  /// `busy`: those that are sent to; `answered`: who has since the last round. Costs as much as there are of
  /// them, and of those that are silent.
  /// Returns whom to ask now; who has just missed an answer is asked several times at once, since packets get
  /// lost.
  std::vector<std::string> next_round(const std::set<std::string>& active,
                                      const std::set<std::string>& responded, MonoTime now);
  const std::set<std::string>& silent() const { return silent_; }

 private:
  struct Node {
    bool has_responded = false;         // has answered once: who never does may not know how
    bool was_probed = false;            // in the last round
    bool has_measured_latency = false;  // since it is asked again
    int missed_rounds = 0;              // rounds since its last answer
    int latency_rounds = 0;             // rounds that an answer takes on a long line
    int responsive_rounds = 0;          // rounds with an answer, one after the other
    int failure_count = 0;              // how often it fell silent of late
    int idle_probes = 0;                // without an answer so far
    MonoTime changed_at{};              // when it last fell silent or came back
    MonoTime idle_probed_at{};          // when it was last asked without need
    MonoTime due_at{};                  // of a stranger, as in strangers_
  };
  Duration idle_probe_interval(const Node& node) const;
  void record_response(const std::string& name, Node& node, MonoTime now);
  void record_miss(const std::string& name, Node& node, MonoTime now);

  std::map<std::string, Node> nodes_;
  std::set<std::string> silent_;
  std::set<std::string> pending_;  // these, and who was asked last
  /// Who has never answered, and nothing is sent to, by when to look at it again. Until then it costs
  /// nothing.
  std::set<std::pair<MonoTime, std::string>> unconfirmed_;
};

}  // namespace panal
