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

enum SchedulingFilter {
  kAvailability,
  kRelease,
  kPlatform,
  kConstraints,
  kResources,
  kMaxReplicas,
  kHostPorts,
  kFilterCount
};

class FilterReport {
 public:
  /// `detail`: of one node, as it is said of several: "lack label zone=a", "are drained".
  void add(SchedulingFilter filter, const std::string& detail);
  /// What refuses most comes first.
  std::string message() const;

 private:
  std::array<int, kFilterCount> counts_{};
  std::map<std::string, int> details_;
};

std::string explain_availability(const Node& node);
/// Of the first constraint that does not hold there.
std::string explain_constraints(const std::vector<Constraint>& constraints, const Node& node);
/// What the node has too little of: processors, memory or a generic resource.
std::string explain_resources(const ResourceLimits& requested, const Node& node,
                              const Reservations& reserved);
/// The first of these that is taken there.
std::string explain_ports(const std::vector<PortConfig>& ports, const Reservations& reserved);

}  // namespace panal
