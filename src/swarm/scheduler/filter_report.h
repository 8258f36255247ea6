// Why no node takes a task, in words that say what would help; behind them, in brackets, Docker's own:
//
//   no suitable node: 2 nodes lack label zone=a, 1 node is drained (scheduling constraints not satisfied
//   on 2 nodes; ...)
//
// Pure.
#pragma once
#include <array>
#include <map>
#include <string>

#include "swarm/plan/inventory.h"
#include "swarm/scheduler/constraint.h"

namespace panal {

enum Refusal {
  kAvailability,
  kRelease,
  kPlatform,
  kConstraints,
  kResources,
  kMaxReplicas,
  kHostPorts,
  kRefusals
};

class Refusals {
 public:
  /// `detail`: of one node, as it is said of several: "lack label zone=a", "are drained".
  void add(Refusal why, const std::string& detail);
  /// What refuses most comes first.
  std::string text() const;

 private:
  std::array<int, kRefusals> counts_{};
  std::map<std::string, int> details_;
};

std::string why_unavailable(const Node& node);
/// Of the first constraint that does not hold there.
std::string why_unfit(const std::vector<Constraint>& constraints, const Node& node);
/// What the node has too little of: processors, memory or a generic resource.
std::string why_too_full(const ResourceLimits& wanted, const Node& node, const Needs& taken);
/// The first of these that is taken there.
std::string why_port(const std::vector<PortConfig>& ports, const Needs& taken);

}  // namespace panal
